// Reads what a fetch asks for into its reply, from the present or from the past.
#pragma once

#include "commands/source.h"
#include "partition/txn/messages.h"

namespace distkv::partition {

// Fills `fetched.keys`; its other members must be set. If the source misses rows, the result counts
// for nothing.
Result<void> record(const WantedKeys& wanted, commands::Source& source, Fetched& fetched);

}  // namespace distkv::partition
