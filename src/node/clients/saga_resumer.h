// Resumes the sagas of the partitions whose home this node leads, if no other runner moves them.
// A saga that cannot go on is *parked*: status names it, and it is retried only now and then.
#pragma once

#include "node/assembly.h"

namespace distkv::node {

// Runs until cancelled. It asks no partition that has no running saga.
Task<void> resume_sagas(Running& node);

// Counts the sagas of those partitions that have not ended.
std::int64_t running_sagas(const Running& node);

}  // namespace distkv::node
