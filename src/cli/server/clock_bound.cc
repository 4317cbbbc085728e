#include "cli/server/clock_bound.h"

#include "os/clock_sources.h"
#include "world/off_reactor.h"

namespace distkv::cli {

namespace {

// A shared clock has no error. This much is added, so that there is a wait to see.
constexpr Duration kSharedClockError = std::chrono::milliseconds(5);

// chronyc may hang, so it does not run on the threads that the store needs.
Task<Result<time::Epsilon>> read_machine_bound(World& world, time::EpsilonOptions options) {
    const MonoTime asked = world.mono_now();
    time::ClockReadings readings = co_await world::off_reactor_through(
        world, [&world](World::BlockingWork work) { world.start_computing(std::move(work)); },
        [] { return os::read_clock_sources({.chronyc_limit = std::chrono::milliseconds(500)}); });
    if (readings.chrony) {
        readings.chrony->read_at = asked;  // The reactor's clock also counts a suspension.
    }
    co_return time::judge_sources(readings, options, world.mono_now(), world.wall_now()).epsilon;
}

Task<Result<time::Epsilon>> declare_bound(World& world, Duration error) {
    co_return time::Epsilon{
        .bound = error, .as_of = world.mono_now(), .limit = time::EpsilonOptions{}.limit};
}

}  // namespace

node::ReadClockBound bound_of_machine(const node::Settings& settings) {
    time::EpsilonOptions options;
    if (settings.clock_error_ms > 0) {
        options.declared = std::chrono::milliseconds(settings.clock_error_ms);
    }
    return [options](World& world) { return read_machine_bound(world, options); };
}

node::ReadClockBound bound_of_shared_clock(std::function<Duration()> wall_ahead) {
    return [ahead = std::move(wall_ahead)](World& world) {
        return declare_bound(world,
                             kSharedClockError + std::chrono::abs(ahead ? ahead() : Duration()));
    };
}

}  // namespace distkv::cli
