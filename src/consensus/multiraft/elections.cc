#include "multiraft/elections.h"

#include "multiraft/group.h"

namespace distkv::multiraft {

namespace {

constexpr Duration kReportAfter = 1s;  // Elections with one cause fall within this time.
constexpr std::size_t kLinesMax = 4;

}  // namespace

void Elections::after_step(Group& group) {
    const bool leads = group.is_leader();
    if (group.elections.led_term != 0 &&
        (!leads || group.elections.led_term != group.core.term())) {
        group.elections.led_term = 0;
        ++host_.counts.leaderships_lost;
        // A damaged leader hands over so that another can send the snapshot. If it leads again, it
        // stays until the next one is needed. Otherwise no leader would last for an audit.
        group.damaged = false;
    }
    if (leads && group.elections.led_term == 0) {
        const MonoTime now = host_.world.mono_now();
        const Duration took = now - group.elections.leaderless_since.value_or(now);
        group.elections.led_term = group.core.term();
        ++host_.counts.elections_won;
        host_.counts.elections_took += took;
        unreported_.push_back(
            {.at = now, .group = group.id, .term = group.elections.led_term, .took = took});
    }
    if (group.core.leader() != raft::kNobody) {
        group.elections.leaderless_since.reset();
    } else if (!group.elections.leaderless_since) {
        group.elections.leaderless_since = host_.world.mono_now();
    }
}

void Elections::report() {
    if (unreported_.empty() || host_.world.mono_now() - unreported_.front().at < kReportAfter) {
        return;
    }
    if (unreported_.size() <= kLinesMax) {
        for (const Won& one : unreported_) {
            host_.world.log().info("leader_elected", {{"group", one.group},
                                                      {"node", host_.world.node()},
                                                      {"term", one.term},
                                                      {"took_ms", one.took / 1ms}});
        }
    } else {
        const auto longest = std::ranges::max_element(unreported_, {}, &Won::took);
        host_.world.log().info("leaders_elected", {{"groups", unreported_.size()},
                                                   {"node", host_.world.node()},
                                                   {"took_ms_max", longest->took / 1ms}});
    }
    unreported_.clear();
}

}  // namespace distkv::multiraft
