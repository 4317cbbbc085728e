// The commands on keys of any type that have files of their own. Their rows are in any_type.cc.
#pragma once

#include "commands/table.h"

namespace distkv::commands {

// sort.cc
Result<void> sort(Invocation& call);
wire::RespArguments key_stored_by_sort(wire::RespArguments words);

// object.cc
Result<void> object_encoding(Invocation& call);
Result<void> object_freq(Invocation& call);
Result<void> object_idletime(Invocation& call);
Result<void> object_refcount(Invocation& call);
Result<void> memory_usage(Invocation& call);

}  // namespace distkv::commands
