#include "play/scenarios.h"

#include "admin/api/keyspaces.h"
#include "play/stories/stories.h"

namespace distkv::play {
namespace {

Task<Result<std::vector<admin::KeyspaceInfo>>> keyspaces_of_scenarios(Director& director) {
    auto list = CO_TRY(co_await director.admin.ask(admin::kListKeyspaces, {.rpo = false}));
    std::erase_if(list.keyspaces,
                  [&](const auto& keyspace) { return !director.stage.owns(keyspace.name); });
    co_return std::move(list.keyspaces);
}

Task<Result<void>> drop_keyspaces(Director& director) {
    const auto left = CO_TRY(co_await keyspaces_of_scenarios(director));
    for (const admin::KeyspaceInfo& keyspace : left) {
        if (keyspace.state != "dropping") {
            director.note("distkv keyspace drop " + keyspace.name);
            CO_TRY(co_await director.admin.ask(admin::kDropKeyspace, {keyspace.name}));
        }
    }
    co_return holds_if(left.empty(), left.empty() ? "" : left.front().name + " is still there");
}

Task<Result<void>> resume_replication(Director& director) {
    const auto keyspaces = CO_TRY(co_await keyspaces_of_scenarios(director));
    for (const admin::KeyspaceInfo& keyspace : keyspaces) {
        for (const std::string& region : keyspace.paused) {
            CO_TRY(co_await director.admin.ask(admin::kResumeRegion, {region, keyspace.name}));
        }
    }
    co_return Result<void>();
}

Task<Result<void>> play_from_the_start(Director& director, const Scenario& scenario) {
    if (!director.stage.has_faults()) {
        director.note("There is no script for faults (--faults), so only the load is played");
    }
    CO_TRY(co_await director.stage.cause({Fault::Kind::kHeal}));
    CO_TRY(co_await director.settle());
    CO_TRY(co_await director.until([&] { return drop_keyspaces(director); }));
    if (!scenario.summary.empty() &&
        !std::ranges::is_permutation(director.regions, kThreeRegions)) {
        director.note(fmt::format("In this story {} is Virginia, {} is Ireland, and {} is Tokyo",
                                  director.virginia, director.ireland, director.tokyo));
    }
    co_return co_await scenario.story(director);
}

}  // namespace

Layout three_regions(std::uint64_t nodes_per_region) {
    Layout layout{.regions = {}, .nodes_per_region = nodes_per_region};
    for (const std::string_view name : kThreeRegions) {
        layout.regions.push_back({std::string(name), geo::find_place(name)->at});
    }
    return layout;
}

std::vector<Scenario> scenarios() {
    const Layout three = three_regions();
    return {
        {"shop", "A small shop in all regions, without faults: browse, cart, order", play_shop,
         three},
        {"prime-day", "Ten times the load, a hot key, a lock storm; a leader and a region die",
         play_prime_day, three_regions(3)},
        {"partition", "Regions are cut off: which level is still answered, and where?",
         play_partition, three},
        {"split-brain", "Two homes at once: a double charge, an oversold item, diverged counters",
         play_split_brain, three},
        {"clock-jump", "The clocks of a region jump by five minutes, and by an hour",
         play_clock_jump, three},
        {"pacific-cut", "The Pacific cable is cut for two hours, and then the detour fails too",
         play_pacific_cut, three},
        {"rollout", "A keyspace grows from one region to three, in stages and under load",
         play_rollout, three}};
}

Result<Scenario> find_scenario(const std::string& name) {
    std::vector<std::string> known;
    for (Scenario& scenario : scenarios()) {
        if (scenario.name == name) {
            return std::move(scenario);
        }
        known.push_back(scenario.name);
    }
    return std::unexpected(admin::unknown_name("scenario", name, known));
}

Task<bool> perform(Stage& stage, const Scenario& scenario) {
    Director director(stage);
    if (const Result<void> ended = co_await play_from_the_start(director, scenario); !ended) {
        director.check(ended, "The scenario plays to its end");
    }
    co_return !director.has_failed();
}

Task<bool> clean_up(Stage& stage) {
    Director director(stage);
    const auto tell_failure = [&director](const Result<void>& outcome, const char* claim) {
        if (!outcome) {
            director.check(outcome, claim);
        }
    };
    if (stage.is_shared()) {
        director.act("The clean-up");
    }
    tell_failure(co_await stage.cause({Fault::Kind::kHeal}), "All faults are healed");
    if (stage.is_shared()) {
        tell_failure(co_await director.until([&] { return drop_keyspaces(director); }),
                     "The keyspaces of this run are dropped");
    } else {
        tell_failure(co_await resume_replication(director), "Replication is resumed");
    }
    co_return !director.has_failed();
}

}  // namespace distkv::play
