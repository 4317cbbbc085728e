#include "cli/bench/load_progress.h"

#include <ostream>

#include "cli/text/number_text.h"

namespace distkv::cli {

LoadProgress::~LoadProgress() {
    if (output_.err_terminal) {
        output_.err << "\r\x1b[K" << std::flush;
    }
}

void LoadProgress::show(const load::Tally& tally, Duration since_begin) {
    if (!output_.err_terminal) {
        return;
    }
    load::Latencies all;
    for (std::size_t i = 0; i < load::kActions; ++i) {
        all.add(tally.of(static_cast<load::Action>(i)).latencies);
    }
    load::Latencies latest = all;
    latest.subtract(latencies_);
    const double seconds = time::to_seconds(since_begin - looked_);
    const double rate = static_cast<double>(tally.done() - done_) / seconds;
    output_.err << "\r\x1b[K" << what_ << ", " << short_text(since_begin) << ": "
                << grouped(static_cast<std::uint64_t>(rate)) << " a second, p99 "
                << short_text(latest.at_share(0.99));
    if (const std::uint64_t failed = tally.errors() + tally.unknown(); failed > 0) {
        output_.err << ", " << grouped(failed) << " failed";
    }
    output_.err << std::flush;
    latencies_ = std::move(all);
    done_ = tally.done();
    looked_ = since_begin;
}

}  // namespace distkv::cli
