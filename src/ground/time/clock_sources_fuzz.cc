// Parses arbitrary bytes as readings of clock sources. Nothing may crash, and no source is trusted
// with a bound that is negative or over the limit.
#include "time/clock_sources.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    const time::MonoTime now{std::chrono::seconds(100)};
    const time::WallTime wall{std::chrono::seconds(1'700'000'000)};
    time::ClockReadings readings;
    readings.clockbound = time::parse_clockbound(text);
    readings.chrony = time::parse_chrony(text, now);
    const time::SourcesVerdict verdict = time::judge_sources(readings, {}, now, wall);
    if (verdict.epsilon) {
        const auto bound = verdict.epsilon->at(now);
        CHECK(bound.has_value());
        CHECK(*bound >= time::Duration::zero() && *bound <= time::EpsilonOptions{}.limit);
    }
    return 0;
}
