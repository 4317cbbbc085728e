// A sequence at its partition: a hidden counter of the numbers that nodes have leased.
#pragma once

#include "model/op.h"

namespace distkv::commands {

// Returns the operation that leases `count` more numbers. It answers the last of them, in RESP.
model::Op lease_of(ByteView sequence, std::uint64_t count);
// Whether the operation is a lease. A lease is a strong write, but must also work in a keyspace
// with only one region. The partition makes that exception, since only it knows its regions for
// certain.
bool is_lease(const model::Op& op);

}  // namespace distkv::commands
