#include "cli/text/stopwatch.h"

namespace distkv::cli {
namespace {

Duration since_boot() {
    return std::chrono::steady_clock::now().time_since_epoch();
}

}  // namespace

Stopwatch::Stopwatch() : began_(since_boot()) {}

Duration Stopwatch::elapsed() const {
    return since_boot() - began_;
}

}  // namespace distkv::cli
