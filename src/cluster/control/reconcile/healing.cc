#include "control/reconcile/healing.h"

#include "directory/branch.h"
#include "directory/contents.h"

namespace distkv::control {

using directory::Branch;
using directory::Member;
using directory::State;

namespace {

bool may_have_replicas(const Member& member) {
    return !member.is_removed() && member.state != directory::MemberState::kJoining &&
           !directory::holds_no_data(member);
}

// Whether some voter could lead, and commit with those that it reaches.
bool can_write(const Sight& sight, const Branch& branch, NodeId without) {
    const auto has_majority = [&](NodeId leader) {
        Sight from_there = sight;
        from_there.is_up = [&](NodeId node) {
            return sight.is_up(node) && !sight.disk_of(node).value_or(DiskUse{}).is_short &&
                   (node == leader || (!sight.misses(leader, node) && !sight.misses(node, leader)));
        };
        return from_there.is_up(leader) && has_live_majority(from_there, branch, without);
    };
    return std::ranges::any_of(std::views::values(branch.replicas), [&](const auto& replica) {
        return replica.votes() && replica.node != without && has_majority(replica.node);
    });
}

}  // namespace

bool can_do_without(const Sight& sight, const Branch& branch, NodeId node) {
    return has_live_majority(sight, branch, node) &&
           (can_write(sight, branch, node) || !can_write(sight, branch, {}));
}

bool has_live_majority(const Sight& sight, const Branch& branch, NodeId without) {
    int lead = 0;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.votes() && replica.node != without) {
            lead += !replica.lost && sight.is_up(replica.node) ? 1 : -1;
        }
    }
    return lead > 0;
}

Sight sight_of(const State& state, const Probes& probes) {
    const auto is_up = [&state, &probes](NodeId node) {
        return probes.is_up(node) ||
               std::ranges::any_of(std::views::keys(state.contents().members), [&](NodeId other) {
                   const AddressGossip::Last* const last = probes.gossip().last_of(other);
                   return last != nullptr && probes.is_up(other) &&
                          std::ranges::binary_search(last->news.hears, node);
               });
    };
    const auto disk_of = [&probes](NodeId node) -> std::optional<DiskUse> {
        const AddressGossip::Last* const last = probes.gossip().last_of(node);
        if (last == nullptr) {
            return std::nullopt;
        }
        DiskUse disk = last->news.disk;
        // The sizes are gossip, and seconds old. Probes tell at once.
        disk.is_short = probes.conditions_of(node).has(Condition::kDiskLow);
        return disk;
    };
    const auto misses = [&probes](NodeId one, NodeId other) {
        const AddressGossip::Last* const last = probes.gossip().last_of(one);
        return last != nullptr &&
               (probes.is_large() ? last->news.misses.contains(other)
                                  : !std::ranges::binary_search(last->news.hears, other));
    };
    return {is_up, disk_of, misses};
}

std::optional<Obstacle> obstacle_in(const State& state, const Sight& sight,
                                    directory::RegionId region) {
    if (state.cluster().feature_level < model::kFeatureLevel2) {
        return Obstacle::kOldRelease;
    }
    if (state.cluster().healing.is_paused) {
        return Obstacle::kPaused;
    }
    bool is_any_up = false;
    std::set<std::pair<std::string_view, NodeId>> silent;  // Racks, and nodes that name none.
    for (const auto& [node, member] : state.contents().members) {
        if (member.region != region || !may_have_replicas(member)) {
            continue;
        }
        if (sight.is_up(node)) {
            is_any_up = true;
        } else {
            silent.emplace(member.info.rack, member.info.rack.empty() ? node : NodeId{});
        }
    }
    if (!is_any_up) {
        return Obstacle::kSilentRegion;
    }
    return silent.size() > 1 ? std::optional(Obstacle::kSeveralRacks) : std::nullopt;
}

// Racks come before room, so only the nodes in the racks with the fewest replicas count.
std::optional<Obstacle> obstacle_to(const State& state, const Sight& sight, const Branch& branch,
                                    NodeId silent) {
    if (!has_live_majority(sight, branch)) {
        return Obstacle::kNoMajority;
    }
    const directory::RegionId region = state.find(silent)->region;
    std::map<std::string_view, std::size_t> in_rack;
    for (const auto& [id, replica] : branch.replicas) {
        const Member& member = *state.find(replica.node);
        in_rack[member.info.rack] +=
            replica.is_wanted() && member.region == region && sight.is_up(replica.node) ? 1 : 0;
    }
    std::map<std::size_t, bool> has_room;  // By the replicas in a node's rack.
    for (const auto& [node, member] : state.contents().members) {
        if (member.region == region && directory::takes_replicas(member) && sight.is_up(node) &&
            !directory::holds_any(branch, node)) {
            has_room[in_rack[member.info.rack]] |= can_take(state, sight, branch, node);
        }
    }
    if (has_room.empty()) {
        return Obstacle::kNoNode;
    }
    return has_room.begin()->second ? std::nullopt : std::optional(Obstacle::kNoRoom);
}

// The directory knows no sizes of partitions. So a replica counts as the mean of those on a node
// that has one, and twice, since partitions differ and compaction needs room.
bool can_take(const State& state, const Sight& sight, const Branch& branch, NodeId node,
              std::size_t coming) {
    std::uint64_t bytes = 0;
    for (const auto& [id, replica] : branch.replicas) {
        if (const auto disk = sight.disk_of(replica.node); disk && replica.votes()) {
            bytes = std::max(bytes, disk->used_bytes / state.branches_on(replica.node).size());
        }
    }
    const std::optional<DiskUse> disk = sight.disk_of(node);
    return sight.is_up(node) && disk && !disk->is_short &&
           disk->free_bytes / (2 * (coming + 1)) >= bytes;
}

bool is_being_healed(const Member& member) {
    return member.is_dead && member.state == directory::MemberState::kServing;
}

bool may_take_from(const State& state, const Sight& sight, const Branch& branch, NodeId node) {
    const Member& member = *state.find(node);
    return !is_being_healed(member) ||
           (has_live_majority(sight, branch) && !obstacle_in(state, sight, member.region));
}

std::optional<NodeId> dead_newcomer(const State& state, const Branch& branch) {
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.is_wanted() && !replica.votes() && state.find(replica.node)->is_dead) {
            return replica.node;
        }
    }
    return std::nullopt;
}

// The time counts only while the region has no obstacle. Otherwise the last node to start after an
// outage would be dead as soon as the others were up.
std::vector<directory::SetDead> DeathWatch::look(const State& state, const Sight& sight,
                                                 MonoTime now) {
    const std::chrono::seconds patience(state.cluster().healing.after_s);
    const auto before = std::exchange(silent_since_, {});
    std::vector<directory::SetDead> commands;
    for (const auto& [node, member] : state.contents().members) {
        if (member.is_dead) {
            if (sight.is_up(node) && !MUTANT(control_forgets_who_returns)) {
                commands.push_back({.node = node, .is_dead = false});
            }
        } else if (may_have_replicas(member) && !sight.is_up(node) &&
                   !obstacle_in(state, sight, member.region)) {
            silent_since_[node] = before.contains(node) ? before.at(node) : now;
            if (now - silent_since_[node] >= patience) {
                commands.push_back({.node = node, .is_dead = true});
            }
        }
    }
    return commands;
}

}  // namespace distkv::control
