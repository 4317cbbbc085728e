// Random commands of all types on the few keys of one hash tag. A key changes its type over time.
#pragma once

#include "base/rng.h"
#include "workloads/support/type_model.h"

namespace distkv::workloads {

// Returns one command, or the commands of a transaction.
std::vector<Words> draw_write(const TypeModel& model, const std::string& tag, base::Rng& rng);
Words draw_read(const TypeModel& model, const std::string& tag, base::Rng& rng);

// Returns reads that show all of the model, and which keys it lacks.
std::vector<Words> whole_reads(const TypeModel& model, const std::string& tag);

}  // namespace distkv::workloads
