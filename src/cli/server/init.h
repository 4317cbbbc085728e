// `distkv init`: makes a folder for each machine of a new cluster (docs/operate/deploy.md).
#pragma once

#include "cli/output.h"

namespace distkv::cli {

struct Init {
    std::vector<std::string> regions;  // "us-east=10.0.1.1,10.0.1.2". The first is the home.
    std::string out;
    std::uint64_t hours = 24;  // Until the token expires.
};

// Writes the whole folder, or nothing.
Exit run_init(const Init& options, const Output& output);

}  // namespace distkv::cli
