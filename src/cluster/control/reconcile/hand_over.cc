#include "control/reconcile/hand_over.h"

#include "world/scope.h"

namespace distkv::control {

namespace {

constexpr Duration kLookAgainAfter = 20ms;

// Returns the best successor for each group led here; kNobody if no candidate has caught up yet.
// Groups without any candidate are left out.
std::map<GroupId, raft::ReplicaId> successors(const multiraft::Host& host,
                                              const Successor& how_far) {
    std::map<GroupId, raft::ReplicaId> all;
    for (const GroupId id : host.groups()) {
        const multiraft::GroupView& group = *host.find(id);
        if (!group.is_leader()) {
            continue;
        }
        Duration nearest = Duration::max();
        for (const raft::Member& voter : group.core.membership().voters) {
            const auto distance = how_far(id, voter.id);
            if (voter.id == group.replica || !distance) {
                continue;
            }
            const auto place = all.try_emplace(id, raft::kNobody).first;
            if (*distance < nearest && group.core.has_caught_up(voter.id)) {
                place->second = voter.id;
                nearest = *distance;
            }
        }
    }
    return all;
}

std::size_t count_led(const multiraft::Host& host) {
    return static_cast<std::size_t>(std::ranges::count_if(
        host.groups(), [&host](GroupId id) { return host.find(id)->is_leader(); }));
}

Task<void> hand_over_one(multiraft::Host& host, GroupId id, raft::ReplicaId to) {
    CHECK(to != raft::kNobody);
    static_cast<void>(co_await host.transfer(id, to));  // The caller's loop retries.
}

template <class May>
raft::ReplicaId nearest(const std::vector<Voter>& voters, May may) {
    const Voter* found = nullptr;
    for (const Voter& voter : voters) {
        if (voter.can && may(voter) && (found == nullptr || voter.away < found->away)) {
            found = &voter;
        }
    }
    return found == nullptr ? raft::kNobody : found->id;
}

}  // namespace

Task<std::size_t> hand_over(World& world, multiraft::Host& host, Successor how_far, MonoTime due) {
    for (auto to = successors(host, how_far); !to.empty() && world.mono_now() < due;
         to = successors(host, how_far)) {
        world::Scope transfers(world.scheduler());
        for (const auto& [group, successor] : to) {
            if (successor != raft::kNobody) {
                transfers.spawn("hand_over", hand_over_one(host, group, successor));
            }
        }
        co_await world.sleep_for(kLookAgainAfter);
    }
    co_return count_led(host);
}

raft::ReplicaId better_leader(const Leadership& now) {
    const auto stays = [](const Voter& voter) { return voter.stays; };
    const raft::ReplicaId preferred = nearest(now.others, [&now](const Voter& voter) {
        return voter.stays && voter.id == now.preferred;
    });
    if (preferred != raft::kNobody) {
        return preferred;
    }
    if (now.damaged) {
        // Even a voter that is leaving can send snapshots to the next ones. The nearest may be
        // damaged too, and would hand the lead back for ever, so chance decides.
        std::vector<Voter> able = now.others;
        std::erase_if(able, [](const Voter& voter) { return !voter.can; });
        return able.empty() ? raft::kNobody : able[now.lot % able.size()].id;
    }
    if (now.clock_is_right && (now.stays || now.awaits_successor)) {
        return raft::kNobody;
    }
    return nearest(now.others, stays);
}

}  // namespace distkv::control
