// `distkv physics budget FILE`: can the timeouts of these services be kept?
#pragma once

#include "cli/output.h"

namespace distkv::cli {

struct PhysicsBudget {
    std::string file;
};

Result<Exit> run_budget(const PhysicsBudget& options, const Output& output);

}  // namespace distkv::cli
