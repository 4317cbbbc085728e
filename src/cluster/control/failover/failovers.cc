#include "control/failover/failovers.h"

#include "directory/branch.h"

namespace distkv::control {

using directory::Deposed;

namespace {

constexpr Duration kWatchEvery = 100ms;
constexpr Duration kSurvivorTimeout = 1s;
constexpr Duration kCommandTimeout = 3s;
// Longer than an election takes, and than a leader of the directory stays one without a majority.
constexpr Duration kAbsentFor = 3s;

}  // namespace

Failovers::Failovers(const Parts& parts) : parts_(parts) {
    parts_.calls.serve(peer::Service::kSurvivors,
                       [this](peer::Call&, Bytes) -> Task<Result<Bytes>> {
                           co_return encode(co_await led_by_node());
                       });
}

Survivors Failovers::led_here() const {
    Survivors survivors;
    for (const GroupId group : parts_.host.groups()) {
        const directory::State& state = parts_.client.state();
        const directory::Branch* const branch = state.find(group);
        const directory::Keyspace* const keyspace =
            branch == nullptr ? nullptr : state.find(branch->keyspace);
        // After a change of its regions, a keyspace may have strong writes that no branch has yet.
        const bool may_be_empty = keyspace != nullptr && keyspace->protection.strong_only &&
                                  keyspace->policy_version == 1;
        if (const auto survivor = parts_.partitions.follower.survivor(group, may_be_empty)) {
            survivors[group] = *survivor;
        }
    }
    return survivors;
}

Task<Survivors> Failovers::led_by_node() {
    std::vector<Survivors> each = co_await reactors_.ask_all(std::mem_fn(&Failovers::led_here));
    Survivors all;
    for (Survivors& some : each) {
        all.merge(some);
    }
    co_return all;
}

Task<Survivors> Failovers::ask_survivors() {
    Survivors all;
    // A former leader may answer beside the present one.
    const auto add = [&all](const Survivors& more) {
        for (const auto& [group, one] : more) {
            partition::Survivor& known = all.try_emplace(group, one).first->second;
            known = std::pair(one.epoch, one.tip) > std::pair(known.epoch, known.tip) ? one : known;
        }
    };
    const auto ask = [&](NodeId node) -> Task<void> {
        const auto answer = co_await parts_.calls.ask(
            world::control_address(node), peer::Service::kSurvivors, {}, kSurvivorTimeout);
        if (answer) {
            add(decode_survivors(*answer).value_or(Survivors()));
        }
    };
    world::Scope asking(parts_.world.scheduler());
    for (const NodeId node : parts_.client.addresses().others()) {
        if (parts_.probes.silence_of(node) < kFailoverSilence * 3 / 4) {
            asking.spawn("ask", ask(node));
        }
    }
    co_await asking.join();
    add(co_await led_by_node());
    co_return all;
}

Duration Failovers::silence_of(const directory::Branch& branch) const {
    std::vector<Duration> voters;
    Duration longest{};
    for (const auto& [id, replica] : branch.replicas) {
        const Duration silence = parts_.probes.silence_of(replica.node);
        longest = std::max(longest, silence);
        if (replica.votes()) {
            voters.push_back(silence);
        }
    }
    std::ranges::sort(voters);
    // The voters of a changing group may differ from the reported ones.
    return voters.empty() || directory::is_changing(branch) ? longest : voters[voters.size() / 2];
}

// Returns the homes that are silent, cannot write, or are deposed.
std::vector<GroupId> Failovers::homes_in_doubt() {
    const directory::State& state = parts_.client.state();
    std::vector<GroupId> homes;
    for (const auto& [group, branch] : state.contents().branches) {
        if (state.followers_of(group).empty() ||
            state.find(branch.keyspace)->state != directory::KeyspaceState::kLive) {
            continue;
        }
        if (branch.deposed != Deposed::kNo) {
            deposed_.try_emplace({group, branch.epoch}, parts_.world.mono_now());
        }
        if (branch.deposed != Deposed::kNo || silence_of(branch) >= kFailoverSilence ||
            !parts_.probes.can_write(branch)) {
            homes.push_back(group);
        }
    }
    if (homes.empty()) {
        deposed_.clear();
    }
    return homes;
}

Task<void> Failovers::run() {
    for (;; co_await parts_.world.sleep_aligned(kWatchEvery)) {
        if (parts_.client.leads_in_term() != 0 && !parts_.clock.asks() &&
            !homes_in_doubt().empty()) {
            co_await decide(co_await ask_survivors());
        } else {
            absent_.clear();
        }
    }
}

// A branch that has not answered may have what the move would lose. One round proves nothing: its
// answer may be lost, or this node may be the one that is cut off. A branch that has just come back
// cannot succeed before it has logged the new epoch, so it counts as absent until then.
bool Failovers::awaits_absent(const directory::MoveHome& move, const Survivors& survivors) {
    const MonoTime now = parts_.world.mono_now();
    bool waits = false;
    for (const GroupId branch : parts_.client.state().followers_of(move.group)) {
        if (survivors.contains(branch) && survivors.at(branch).epoch == move.epoch) {
            absent_.erase(branch);
        } else if (move.lossy) {
            waits = now - absent_.try_emplace(branch, now).first->second < kAbsentFor || waits;
        }
    }
    return waits;
}

Task<void> Failovers::decide(Survivors survivors) {
    const directory::State& state = parts_.client.state();
    directory::FailOver depose{.at = Hlc::at(parts_.clock.stamping_wall())};
    const CanWrite can_write = [&](GroupId group) {
        return parts_.probes.can_write(*state.find(group));
    };
    BranchesAhead ahead;
    for (const auto& [group, branch] : state.contents().branches) {
        if (parts_.probes.runs_ahead(branch)) {
            ahead.insert(group);
        }
    }
    world::Scope commands(parts_.world.scheduler());
    std::map<KeyspaceId, std::vector<directory::MoveHome>> successors;
    std::map<KeyspaceId, Duration> last_deposed;
    for (const GroupId home : homes_in_doubt()) {
        const directory::Branch& branch = *state.find(home);
        if (branch.deposed != Deposed::kNo) {
            const Duration since = parts_.world.mono_now() - deposed_.at({home, branch.epoch});
            Duration& last = last_deposed.try_emplace(branch.keyspace, since).first->second;
            last = std::min(last, since);
            if (auto move =
                    successor_of(state, home, survivors, since, depose.at, can_write, ahead)) {
                successors[branch.keyspace].push_back(*std::move(move));
            }
        } else if (may_depose(state, home, survivors, can_write, ahead)) {
            depose.cause = can_write(home) ? depose.cause : directory::FailoverCause::kCannotWrite;
            depose.homes[home] = branch.epoch;
            depose.silent_ms = static_cast<std::uint64_t>(silence_of(branch) / 1ms);
        }
    }
    for (auto& [keyspace, moves] : successors) {
        const auto waits = [&](const auto& move) { return awaits_absent(move, survivors); };
        if (std::ranges::count_if(moves, waits) > 0) {
            continue;  // All wait, so that they can still cut together.
        }
        cut_together(state, survivors, last_deposed.at(keyspace), moves);
        for (directory::MoveHome& move : moves) {
            CHECK(move.to != move.group);
            CHECK(!depose.homes.contains(move.group), "a home is deposed before it is succeeded");
            parts_.world.log().info("branch_promoted", {{"group", move.group},
                                                        {"by", move.to},
                                                        {"lossy", move.lossy},
                                                        {"cuts", move.cuts},
                                                        {"kept_until", to_string(move.kept_until)},
                                                        {"after", to_string(move.after)}});
            commands.spawn("move_home", submit(std::move(move)));
        }
    }
    if (!depose.homes.empty()) {
        parts_.world.log().warn("failing_over",
                                {{"homes", depose.homes.size()}, {"silent_ms", depose.silent_ms}});
        commands.spawn("fail_over", submit(std::move(depose)));
    }
    co_await commands.join();
}

// Only logs a failure: the next round sees the outcome.
Task<void> Failovers::submit(directory::Command command) {
    const auto answer = co_await parts_.client.submit_within(kCommandTimeout, std::move(command));
    if (!answer) {
        parts_.world.log().info("failover_delayed", {{"why", answer.error()}});
    }
}

}  // namespace distkv::control
