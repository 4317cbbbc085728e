// Resumes the sagas whose runner has gone, in the partitions whose home this reactor leads.
// A saga that cannot go on is *parked*: status names it, and it is retried only now and then.
#pragma once

#include "node/assembly.h"

namespace distkv::node {

// Runs until cancelled. It reads only partitions with a running saga, so idle ones stay asleep.
Task<void> resume_sagas(Running& node);

// Counts the sagas of those partitions that have not ended.
std::int64_t running_sagas(const Running& node);

}  // namespace distkv::node
