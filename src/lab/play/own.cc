#include "play/own.h"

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

// Returns the time from `at` until all faults end.
Duration until_healed(const OwnScenario& own, decltype(own.faults.begin()) at) {
    const auto heal = std::find_if(at, own.faults.end(), [](const auto& each) {
        return each.second.kind == Fault::Kind::kHeal;
    });
    return (heal == own.faults.end() ? own.length : heal->first) - at->first;
}

}  // namespace

Task<Result<void>> play_own(Director& director, OwnScenario own) {
    if (own.shapes_planet && director.stage.takes_real_time()) {
        director.note("The nodes run already, so their number and round trips stay as they are");
    }
    if (!director.stage.has_faults()) {
        own.faults.clear();
    }
    for (OwnScenario::Keyspace& keyspace : own.keyspaces) {
        // On real nodes, this prefix tells the keyspaces of scenarios from those of users.
        if (director.stage.takes_real_time() && !keyspace.name.starts_with("scenario-")) {
            keyspace.name.insert(0, "scenario-");
        }
        CO_TRY(co_await director.create(keyspace.name, keyspace.settings));
    }
    CO_TRY(co_await director.settle());

    director.act("The load begins");
    const MonoTime began = director.world.mono_now();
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
    for (auto next = own.faults.begin(); next != own.faults.end(); ++next) {
        Fault fault = next->second;
        if (fault.kind == Fault::Kind::kDiskHang) {
            fault.by = until_healed(own, next);
        }
        co_await director.world.sleep_until(began + next->first);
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
