#include "directory/next_change.h"

#include "directory/global.h"

namespace distkv::directory {
namespace {

using Changed = std::optional<raft::Change>;
using Predicate = std::function<bool(ReplicaId)>;

struct Goal {
    std::set<ReplicaId> voters;
    std::set<ReplicaId> learners;
    Predicate is_alive;
    std::size_t voters_min = 0;        // Below this, a living voter leaves only if replaced.
    const Branch* reported = nullptr;  // The reported roles; null for the directory's group.
    bool at_once = false;              // The voters change in one step, or not yet.
    bool keeps_voters = false;         // Only learners change.
};

bool is_reported(const Goal& goal, ReplicaId id, Role role) {
    return goal.reported == nullptr || !goal.reported->replicas.contains(id) ||
           goal.reported->replicas.at(id).role == role;
}

// Whether the reported voters are exactly the present ones.
bool are_voters_reported(const Goal& goal, const raft::Membership& now) {
    if (goal.reported == nullptr) {
        return true;
    }
    const auto voters = std::ranges::count_if(goal.reported->replicas,
                                              [](const auto& at) { return at.second.votes(); });
    const auto heard = std::ranges::count_if(now.voters, [&](const raft::Member& member) {
        return goal.reported->replicas.contains(member.id);
    });
    return voters == heard && std::ranges::all_of(now.voters, [&](const raft::Member& member) {
               return is_reported(goal, member.id, Role::kVoter);
           });
}

// Adds and removes learners, which changes no quorum.
raft::Change change_learners(const Goal& goal, const raft::Membership& now) {
    raft::Change change;
    for (const auto* wanted : {&goal.voters, &goal.learners}) {
        for (const ReplicaId id : *wanted) {
            if (now.find(id) == nullptr) {
                change.add_learners.push_back({.id = id});
            }
        }
    }
    for (const raft::Member& member : now.learners) {
        if (!goal.voters.contains(member.id) && !goal.learners.contains(member.id)) {
            change.remove.push_back(member.id);
        }
    }
    return change;
}

raft::Change change_voters(const Goal& goal, const raft::Membership& now,
                           const Predicate& caught_up) {
    raft::Change change;
    for (const raft::Member& member : now.learners) {
        if (goal.voters.contains(member.id) && is_reported(goal, member.id, Role::kLearner) &&
            (caught_up(member.id) || MUTANT(directory_swaps_before_it_is_caught_up))) {
            change.add_voters.push_back({.id = member.id});
        }
    }
    CHECK(!now.is_joint(), "one change of voters ends before the next begins");
    const auto living = static_cast<std::size_t>(std::ranges::count_if(
        now.voters, [&](const raft::Member& member) { return goal.is_alive(member.id); }));
    const std::size_t floor = std::min(living, std::max(goal.voters.size(), goal.voters_min));
    std::size_t voters = now.voters.size() + change.add_voters.size();
    std::size_t after = living + change.add_voters.size();
    for (const raft::Member& member : now.voters) {
        const bool alive = goal.is_alive(member.id);
        if (goal.voters.contains(member.id) || (alive && after <= floor) || voters == 1) {
            continue;
        }
        --voters;
        after -= alive ? 1 : 0;
        if (goal.learners.contains(member.id)) {
            change.add_learners.push_back({.id = member.id});
        } else {
            change.remove.push_back(member.id);
        }
    }
    CHECK(voters > 0 || now.voters.empty(), "a group keeps a voter");
    CHECK(after >= floor, "a living voter leaves only if it is replaced, or is one too many");
    return change;
}

// Whether all new voters have caught up, and a majority of the wanted ones.
bool are_all_ready(const Goal& goal, const raft::Membership& now, const Predicate& caught_up) {
    const auto ready = static_cast<std::size_t>(std::ranges::count_if(goal.voters, caught_up));
    return ready > goal.voters.size() / 2 && std::ranges::all_of(goal.voters, [&](ReplicaId id) {
               return now.is_voter(id) || (caught_up(id) && is_reported(goal, id, Role::kLearner));
           });
}

bool is_empty(const raft::Change& change) {
    return change.add_voters.empty() && change.add_learners.empty() && change.remove.empty();
}

Changed next(const Goal& goal, const raft::Membership& now, ReplicaId not_given,
             const Predicate& caught_up) {
    if (now.is_joint()) {
        return now.auto_leave ? std::nullopt : Changed({.leave = true});
    }
    const std::vector<ReplicaId> everyone = now.everyone();
    if (!everyone.empty() && everyone.back() >= not_given) {
        return std::nullopt;  // This copy of the directory is older than the group.
    }
    raft::Change change = change_learners(goal, now);
    if (is_empty(change) && !goal.keeps_voters && are_voters_reported(goal, now) &&
        (!goal.at_once || are_all_ready(goal, now, caught_up))) {
        change = change_voters(goal, now, caught_up);
    }
    return is_empty(change) ? std::nullopt : Changed(std::move(change));
}

}  // namespace

std::optional<raft::Change> next_change(const State& state, GroupId group,
                                        const raft::Membership& now,
                                        const std::function<bool(ReplicaId)>& caught_up) {
    const Branch* branch = state.find(group);
    if (branch == nullptr) {
        return std::nullopt;
    }
    const Keyspace& keyspace = *state.find(branch->keyspace);
    if (keyspace.state == KeyspaceState::kDropping) {
        return std::nullopt;
    }
    Goal goal{.is_alive =
                  [branch](ReplicaId id) {
                      const auto found = branch->replicas.find(id);
                      return found != branch->replicas.end() && !found->second.lost;
                  },
              .voters_min = state.replicas_wanted(*branch),
              .reported = branch};
    // Between two sets of voters that each survive any region, there may be one that does not.
    if (must_span(state, *branch)) {
        goal.voters_min = 0;
        goal.at_once = !MUTANT(directory_spans_one_by_one);
        goal.keeps_voters =
            keyspace.regions.empty() && !survives_any_region(state, wanted_nodes(*branch));
    } else if (has_outliers(state, *branch)) {
        // If it has lost all voters in its region, they leave, and the outliers wait for new ones.
        // They also wait if it has too few there: those that stayed might all be in one other
        // region, and take the majority with them.
        goal.at_once = wanted_voters(*branch) > 0;
        if (wanted_voters(*branch) < goal.voters_min) {
            goal.voters_min = kReplicationFactorMax;
        }
    }
    for (const auto& [id, replica] : branch->replicas) {
        if (replica.is_wanted()) {
            goal.voters.insert(id);
        }
    }
    return next(goal, now, state.cluster().next_replica, caught_up);
}

std::optional<raft::Change> next_directory_change(const State& state, const raft::Membership& now,
                                                  const std::function<bool(ReplicaId)>& caught_up) {
    Goal goal;
    goal.at_once = true;
    for (const auto& [node, member] : state.contents().members) {
        if (!member.is_removed()) {
            (member.directory_voter ? goal.voters : goal.learners).insert(member.directory_replica);
        }
    }
    // Any other replica is on a removed node, or has forgotten its promises.
    goal.is_alive = [&goal](ReplicaId id) {
        return goal.voters.contains(id) || goal.learners.contains(id);
    };
    return next(goal, now, state.cluster().next_replica, caught_up);
}

}  // namespace distkv::directory
