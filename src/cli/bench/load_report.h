// The result of a load: a table for people, a line of JSON for machines.
#pragma once

#include "cli/bench/load.h"
#include "cli/output.h"
#include "load/run.h"

namespace distkv::cli {

struct LoadReport {
    BenchLoad options;
    std::optional<load::Outcome> loaded;  // The loading phase, if there was one.
    load::Outcome outcome;
};

void print_load(const LoadReport& report, const Output& output);

}  // namespace distkv::cli
