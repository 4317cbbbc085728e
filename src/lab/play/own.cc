#include "play/own.h"

#include <deque>

#include "play/crowd.h"

namespace distkv::play {
namespace {

void judge_load(Director& director, const std::string& name, const OwnScenario::Load& load,
                const Tally& tally) {
    director.check(tally.answered > 0, fmt::format("{}: {}", name, tally), tally.problem);
    if (load.wait_max) {
        director.check(tally.longest_wait <= *load.wait_max,
                       fmt::format("{}: no client waited over {}", name, span_text(*load.wait_max)),
                       "one waited " + span_text(tally.longest_wait));
    }
}

}  // namespace

Task<Result<void>> play_own(Director& director, OwnScenario own) {
    for (const OwnScenario::Keyspace& keyspace : own.keyspaces) {
        CO_TRY(co_await director.create(keyspace.name, keyspace.settings));
    }
    CO_TRY(co_await director.settle());

    director.act("The load begins");
    const time::MonoTime began = director.world.mono_now();
    std::deque<Counters> counters;
    std::deque<Crowd> crowds;
    for (const OwnScenario::Keyspace& keyspace : own.keyspaces) {
        counters.push_back({.director = director,
                            .keyspace = keyspace.name,
                            .prefix = "count",
                            .is_active = admin::value_in(keyspace.settings, "mode") == "active"});
        for (const OwnScenario::Load& load : keyspace.loads) {
            crowds.emplace_back(counters.back(), load.habits);
        }
    }
    for (const auto& [at, fault] : own.faults) {
        co_await director.world.sleep_until(began + at);
        CO_TRY(co_await director.cause(fault));
    }
    co_await director.world.sleep_until(began + own.length);

    director.act("The load ends");
    CO_TRY(co_await director.heal());
    auto crowd = crowds.begin();
    for (const OwnScenario::Keyspace& keyspace : own.keyspaces) {
        for (std::size_t i = 0; i < keyspace.loads.size(); ++i, ++crowd) {
            judge_load(director, fmt::format("{}, load {}", keyspace.name, i + 1),
                       keyspace.loads[i], co_await crowd->leave());
        }
    }
    for (const Counters& each : counters) {
        co_await each.judge();
    }
    co_return Result<void>();
}

}  // namespace distkv::play
