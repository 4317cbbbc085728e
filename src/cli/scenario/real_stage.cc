#include "cli/scenario/real_stage.h"

namespace distkv::cli {

void RealStage::show(play::ScenarioLine line) {
    line.at_ms = static_cast<std::uint64_t>((world_.mono_now() - began_) / 1ms);
    show_(std::move(line));
}

Task<ScenarioRun::State> RealStage::perform(play::Scenario scenario,
                                            std::function<bool()> must_stop) {
    using enum ScenarioRun::State;
    began_ = world_.mono_now();
    bool has_passed = false;
    const auto story = [&]() -> Task<void> {
        has_passed = co_await play::perform(*this, scenario);
    };
    {
        world::Scope playing(world_.scheduler());
        playing.spawn("scenario", story());
        while (playing.size() > 0 && !must_stop()) {
            co_await world_.sleep_for(kLookAtRunEvery);
        }
    }
    const ScenarioRun::State state = has_passed ? kPassed : must_stop() ? kStopped : kFailed;
    co_return co_await play::clean_up(*this) ? state : kFailed;
}

}  // namespace distkv::cli
