// A sequence at its partition: a hidden counter of the numbers that nodes have leased.
#pragma once

#include "model/op.h"

namespace distkv::commands {

// Returns the operation that leases `count` more numbers. It answers the last of them, in RESP.
model::Op lease_of(ByteView sequence, std::uint64_t count);
// A lease is a strong write, which a keyspace in one region takes too. Only the partition knows for
// certain whether it has other regions.
bool is_lease(const model::Op& op);

}  // namespace distkv::commands
