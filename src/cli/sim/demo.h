// `distkv sim demo`: one run of whole nodes with a fixed plan of faults, told for people.
#pragma once

#include "cli/output.h"

namespace distkv::cli {

struct SimDemo {
    std::uint64_t seed = 1;
};

Exit run_sim_demo(const SimDemo& options, const Output& output);

}  // namespace distkv::cli
