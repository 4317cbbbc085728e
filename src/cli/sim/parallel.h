// Executes many independent runs on a few threads, and takes their reports in order. Runs share
// nothing, so the result cannot depend on how many run at a time.
#pragma once

#include "sim/report.h"

namespace distkv::cli {

struct ParallelRuns {
    std::size_t count = 1;
    std::size_t jobs = 1;
    std::function<sim::RunReport(std::size_t index)> run;  // On any thread.
    // These run on the caller's thread: `take` in the order of the indexes, `beat` now and then.
    std::function<void(const sim::RunReport& report)> take;
    std::function<void(std::size_t finished)> beat;
};

void run_in_parallel(const ParallelRuns& runs);

}  // namespace distkv::cli
