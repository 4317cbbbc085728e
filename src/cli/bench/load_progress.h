// Shows the current figures of a load: on a terminal, one line that is redrawn each second.
#pragma once

#include "cli/output.h"
#include "load/tally.h"
#include "time/instant.h"

namespace distkv::cli {

class LoadProgress {
public:
    LoadProgress(const Output& output, std::string what)
        : output_(output), what_(std::move(what)) {}
    // Clears the line.
    ~LoadProgress();
    LoadProgress(const LoadProgress&) = delete;
    LoadProgress& operator=(const LoadProgress&) = delete;

    // Call it once a second, with the totals since the beginning.
    void show(const load::Tally& tally, Duration since_begin);

private:
    const Output& output_;
    std::string what_;
    load::Latencies latencies_;  // Up to the last look.
    std::uint64_t done_ = 0;
    Duration looked_{};
};

}  // namespace distkv::cli
