#include "partition/read/recency.h"

#include "partition/state/spans.h"

namespace distkv::partition {

using consistency::Freshness;

namespace {

constexpr Duration kPolledFor = std::chrono::seconds(2);  // After the last read.
// A replica that has lost touch with its leader would keep every promise, but be needlessly stale.
constexpr Duration kReportLasts = std::chrono::milliseconds(250);
constexpr Duration kFarReportLasts = std::chrono::seconds(1);  // It crosses oceans.

// A transaction puts its rows above the floor of its locks. A holder without a floor, and any later
// one, gets a floor above the closed time.
Hlc settled_below(Hlc closed, const Leading& leading, const Record& record) {
    Hlc settled = closed;
    for (const auto& [attempt, holder] : leading.locks.holders()) {
        if (!holder.is_shared && holder.floor != Hlc{}) {
            settled = std::min(settled, holder.floor);
        }
    }
    for (const auto& [attempt, intent] : record.transactions.intents()) {
        settled = std::min(settled, Hlc{intent.first.word - 1});
    }
    return last_whole_tick(MUTANT(partition_safe_time_passes_locks) ? closed : settled);
}

bool has_reached(const Record& record, const FreshnessReport& report) {
    return record.state.epoch == report.epoch &&
           (record.mark.at.index >= report.index || MUTANT(partition_trusts_a_report_early));
}

}  // namespace

// Stamps ascend along the log, so time is closed up to the last applied write. If no write is
// pending, the leader can close it up to its clock, by stamping all later writes above that. It
// stops at the ceiling, because the next leader is bound only by that.
Recency::Closing Recency::close(GroupId id) {
    const Result<Leading*> found = replicas_.lead_now(id);
    if (!found) {
        return {};
    }
    Leading& leading = **found;
    const Record& record = store_.find(id)->now();
    CHECK(record.state.is_home(), "only the home closes time");
    Hlc closed = record.seen.newest();
    const bool is_idle = leading.proposals.last_index() <= record.mark.at.index ||
                         MUTANT(partition_closes_too_early);
    const raft::Core& core = host_.find(id)->core;
    const Hlc now = Hlc::at(clock_.stamping_wall());
    // A global group would stand still for a round trip after its last write.
    if (is_idle || record.state.is_global) {
        replicas_.renew_ceiling(id, leading, core.ceiling(), now);
    }
    if (is_idle) {
        closed = std::max(closed, std::min(now, core.ceiling()));
        leading.promises.raise_floor(closed);
        leading.promises.raise_closed(closed);
    }
    const Hlc settled = settled_below(closed, leading, record);
    CHECK(settled <= closed, "rows are settled only where no entry will follow");
    leading.safe_time.add({settled, record.seen.newest(), world_.mono_now()});
    leading.safe_time.advance(StandbyGate::acknowledged(leading, record));
    return {closed, settled};
}

Freshness Recency::of_leader(GroupId id, const LocalReplica& here, Leading& leading,
                             bool is_current) {
    const Record& record = here.machine.now();
    if (is_current) {
        close(id);
    }
    Freshness fresh = leading.freshness(world_.mono_now());
    fresh.closed = std::max(fresh.closed, record.seen.newest());
    fresh.acknowledged = StandbyGate::acknowledged(leading, record);
    if (is_current) {
        fresh.age = {};
        // An idle group has no ceiling, so its time stands still. close() has asked for one.
        if (leading.proposals.last_index() <= record.mark.at.index &&
            here.group.core.ceiling() < Hlc::at(clock_.stamping_wall())) {
            fresh.safe = {};
        }
    }
    return fresh;
}

// A deposed home would close time in which its successor writes. A branch that has not heard its
// new home may still take back what it would report.
std::optional<FreshnessReport> Recency::report(GroupId id) {
    const Result<Leading*> leading = replicas_.lead_now(id);
    if (!leading || !host_.lease_index(id)) {
        return std::nullopt;
    }
    const LocalReplica here = *replicas_.here(id);
    const Record& record = here.machine.now();
    const bool is_home = record.state.is_home();
    if (is_home ? !standbys_.has_permission(id) : !(*leading)->following.current_at()) {
        return std::nullopt;
    }
    return FreshnessReport{record.state.epoch, record.mark.at.index,
                           of_leader(id, here, **leading, is_home)};
}

void Recency::Polled::catch_up(const Record& record) {
    if (latest && has_reached(record, latest->report)) {
        applied = latest;
    }
}

std::optional<Freshness> Recency::of_follower(GroupId id, const LocalReplica& here) {
    const Record& record = here.machine.now();
    // A leader that evicts by use must see the reads.
    if (!begin_polls_ || (record.state.is_home() && record.state.limit.is_set() &&
                          model::goes_by_use(record.state.limit.eviction))) {
        return std::nullopt;
    }
    const bool is_first = polled_.empty();
    Polled& polled = polled_[id];
    polled.read_at = world_.mono_now();
    if (is_first) {
        begin_polls_();
    }
    polled.catch_up(record);
    if (!polled.applied || !has_reached(record, polled.applied->report) ||
        polled.read_at - polled.applied->asked_at > lifetime(id)) {
        return std::nullopt;
    }
    Freshness fresh = polled.applied->report.fresh;
    fresh.closed = std::max(fresh.closed, record.seen.newest());
    // An age of 0 would pass for the answer of the home's leader.
    return fresh.older_by(std::max(polled.read_at - polled.applied->asked_at, Duration(1)));
}

Duration Recency::lifetime(GroupId id) const {
    const StoreMachine* const machine = store_.find(id);
    return machine != nullptr && machine->now().state.is_global ? kFarReportLasts : kReportLasts;
}

std::vector<GroupId> Recency::wanted() {
    const MonoTime now = world_.mono_now();
    std::erase_if(polled_, [now](const auto& at) { return now - at.second.read_at > kPolledFor; });
    std::vector<GroupId> groups;
    groups.reserve(polled_.size());
    for (const auto& [group, polled] : polled_) {
        groups.push_back(group);
    }
    return groups;
}

void Recency::take(GroupId id, const FreshnessReport& report, MonoTime asked_at) {
    const auto found = polled_.find(id);
    const Result<LocalReplica> here = replicas_.here(id);
    if (found == polled_.end() || !here) {
        return;
    }
    Polled& polled = found->second;
    polled.catch_up(here->machine.now());
    if (!polled.latest || polled.latest->asked_at < asked_at) {
        polled.latest = {report, asked_at};
    }
}

}  // namespace distkv::partition
