// Logs won elections: a line for each group, or one line for all if there are many, as after the
// death of a node that led hundreds.
#include <algorithm>
#include <utility>

#include "shard/host.h"

namespace distkv::shard {

namespace {

constexpr time::Duration kTellAfter = 1s;  // Elections with one cause fall within this time.
constexpr std::size_t kLinesMax = 4;

}  // namespace

void Host::note_leader(Group& group) {
    // The leader's address may become known later than its id.
    const raft::ReplicaId leader = group.core.leader();
    const Group::TimedFor& before = group.timed_for;
    const bool is_known = leader == raft::kNobody || leader == group.replica ||
                          (before.leader == leader && before.is_leader_found) ||
                          services_.address_of(group.id, leader);
    const Group::TimedFor timed_for{leader, is_known, group.core.membership_index()};
    if (timed_for != std::exchange(group.timed_for, timed_for)) {
        renew_timeouts(group);
    }
    const bool leads = group.core.role() == raft::Role::kLeader;
    if (group.led_term != 0 && (!leads || group.led_term != group.core.term())) {
        group.led_term = 0;
        ++counts_.leaderships_lost;
    }
    if (leads && group.led_term == 0) {
        const time::MonoTime now = world_.mono_now();
        const time::Duration took = now - group.leaderless_since.value_or(now);
        group.led_term = group.core.term();
        ++counts_.elections_won;
        counts_.elections_took += took;
        elected_.push_back({.at = now, .group = group.id, .term = group.led_term, .took = took});
    }
    if (group.core.leader() != raft::kNobody) {
        group.leaderless_since.reset();
    } else if (!group.leaderless_since) {
        group.leaderless_since = world_.mono_now();
    }
}

void Host::tell_elections() {
    if (elected_.empty() || world_.mono_now() - elected_.front().at < kTellAfter) {
        return;
    }
    if (elected_.size() <= kLinesMax) {
        for (const Elected& one : elected_) {
            world_.log().info("leader_elected", {{"group", one.group},
                                                 {"node", world_.node()},
                                                 {"term", one.term},
                                                 {"took_ms", one.took / 1ms}});
        }
    } else {
        const auto longest = std::ranges::max_element(elected_, {}, &Elected::took);
        world_.log().info("leaders_elected", {{"groups", elected_.size()},
                                              {"node", world_.node()},
                                              {"took_ms_max", longest->took / 1ms}});
    }
    elected_.clear();
}

}  // namespace distkv::shard
