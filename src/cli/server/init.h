// `distkv init`: makes a folder for each machine of a new cluster (docs/operate/deploy.md).
// `distkv cluster add` writes the settings of a later machine in the same way.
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

// Writes the settings of a new machine, for `distkv init` and `distkv cluster add`.
struct Machine {
    std::string region;
    std::string host;  // Where nodes and clients reach it.

    // Returns kInvalid, with what to use, unless both are valid.
    static Result<Machine> named(const std::string& region, const std::string& host);

    [[nodiscard]] std::string http() const;  // "host:8009"

    // The text ends in the table [cluster], so the caller can add to that.
    [[nodiscard]] std::string settings(const std::vector<std::string>& join, bool has_tls) const;
};

}  // namespace distkv::cli
