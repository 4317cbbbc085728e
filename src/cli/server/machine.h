// Writes the settings of a new machine, for `distkv init` and `distkv cluster add`.
#pragma once

#include "base/prelude.h"

namespace distkv::cli {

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
