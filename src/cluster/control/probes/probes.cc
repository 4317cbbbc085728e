#include "control/probes/probes.h"

#include "directory/branch.h"
#include "model/feature_level.h"
#include "world/deadline.h"

namespace distkv::control {

namespace {

constexpr Duration kProbeEvery = 500ms;
constexpr std::uint64_t kTimesASecond = 2;
static_assert(kProbeEvery * kTimesASecond == 1s);
constexpr Duration kTimeToStart = 10s;  // The machines of a cluster do not start all at once.

// When a node dies, others come to lead many groups within a moment.
constexpr Duration kGathers = 10ms;
// While this node does not know the time it does nothing else, so it asks more often; and no longer
// waits for those that do not answer, if it can do without them.
constexpr Duration kAsksEvery = 50ms;
constexpr Duration kAsksFor = 2s;

bool has_changed(const auto& before, const auto& now) {
    return before.conditions != now.conditions ||
           !std::ranges::equal(std::views::keys(before.leads), std::views::keys(now.leads));
}

// An active region must take writes while it is cut off, even if it has only this node.
bool is_an_active_region(const multiraft::Host& host, const directory::State& directory) {
    return std::ranges::any_of(host.groups(), [&](GroupId id) {
        const multiraft::GroupView& group = *host.find(id);
        const directory::Branch* const branch = directory.find(id);
        return branch != nullptr && branch->rules().serves_cut_off &&
               group.core.membership().is_quorum([&](auto one) { return one == group.replica; });
    });
}

}  // namespace

Task<void> Probes::run(DirectoryClient& client) {
    if (!world_.is_first_reactor()) {
        co_return co_await report_to_first(client);
    }
    for (base::ReactorId other{1}; other.value < world_.reactor_count(); ++other.value) {
        reports_.try_emplace(other);
    }
    under_way_.spawn("gossip", gossip_.run());
    under_way_.spawn("watch_elections", watch_elections());
    bool has_news = false;
    for (MonoTime due{};;) {
        const MonoTime now = world_.mono_now();
        const bool is_due = now >= due;
        due = is_due ? now + kProbeEvery : due;
        count(is_due);
        follow_panel();
        judge_clocks(client);
        for (const NodeId node : std::set(light_.refused())) {
            if (!is_up(node)) {
                light_.forget(node);
            }
        }
        conditions_here_.set(Condition::kRefusesWrites, !light_.refused().empty());
        join_conditions();
        publish();
        if (panel_ && is_due) {
            pass_on_or_ask();
        }
        for (const NodeId node : panel_ ? std::vector(probed_.begin(), probed_.end()) : watched()) {
            if (asked_.insert(node).second || has_news) {
                under_way_.spawn("probe", probe(client, node));
            }
        }
        const MonoTime again = clocks_.asks() ? std::min(due, now + kAsksEvery) : due;
        has_news =
            (co_await world::with_deadline(world_.scheduler(), again, await_news())).has_value();
    }
}

Task<Result<void>> Probes::await_news() {
    co_await news_.wait();
    co_return Result<void>();
}

// Others should know at once whom to ask.
Task<void> Probes::watch_elections() {
    for (;;) {
        co_await host_.leads_more().wait();
        co_await world_.sleep_for(kGathers);
        news_.wake_all();
    }
}

void Probes::set_condition(Condition why, bool holds) {
    if (conditions_here_.has(why) != holds) {
        conditions_here_.set(why, holds);
        join_conditions();
        news_.wake_all();
    }
}

// A reactor that is stuck is as bad as a disk that hangs: other nodes must take over.
void Probes::join_conditions() {
    if (!world_.is_first_reactor()) {
        return;
    }
    conditions_ = conditions_here_;
    for (const auto& [reactor, report] : reports_) {
        conditions_ = Conditions(conditions_.bits() | report.conditions.bits());
        if (report.rounds_old > kUpFor / kProbeEvery) {
            conditions_.set(Condition::kDiskHangs, true);
        }
    }
    note_room(world_.node(), conditions_);
}

raft::Membership Probes::directory_group() const {
    const multiraft::GroupView* const group = host_.find(kDirectoryGroup);
    return group == nullptr ? raft::Membership{} : group->core.membership();
}

Conditions Probes::conditions_of(NodeId node) const {
    const auto found = heard_.find(node);
    if (node == world_.node()) {
        return conditions_;
    }
    return found == heard_.end() ? Conditions() : found->second.conditions;
}

// The directory's group has all nodes, so its members say how many clocks there are, even before
// this node knows their ids. The founder of a cluster is alone in it, whatever its contacts say.
// In a large cluster the clocks of the panel count.
void Probes::judge_clocks(DirectoryClient& client) {
    ClockRound round{.others = watched(),
                     .clocks = 1,
                     .patient = world_.mono_now() - began_ < kAsksFor,
                     .decides = false,
                     .off_by_hearsay = off_by_hearsay_};
    if (const auto* const group = panel_ ? nullptr : host_.find(kDirectoryGroup)) {
        const raft::Membership& members = group->core.membership();
        const std::vector<raft::ReplicaId> everyone = members.everyone();
        if (everyone == std::vector{group->replica}) {
            round.others.clear();
        }
        round.clocks = std::max(round.clocks, everyone.size());
    }
    round.decides = has_group_that_settles_the_time() || any_reports(&Report::settles_the_time);
    round.serves_alone =
        is_an_active_region(host_, client.state()) || any_reports(&Report::is_an_active_region);
    round.clocks = std::max(round.clocks, round.others.size() + 1);
    clocks_.judge(round);
    set_condition(Condition::kAhead, partitions_.replicas.clock().is_ahead());
}

bool Probes::has_group_that_settles_the_time() const {
    return std::ranges::any_of(host_.groups(), [&](GroupId id) {
        const multiraft::GroupView& group = *host_.find(id);
        return settles_the_time(id, group.core.membership(), group.replica, [&](auto replica) {
            const auto at = addresses_.address_of(id, replica);
            return at && clocks_.offset_of(at->node);
        });
    });
}

Task<void> Probes::probe(DirectoryClient& client, NodeId node) {
    CHECK(node != world_.node());
    Probe probe{.revision = client.state().revision(), .leads = {}, .conditions = conditions_};
    for (const auto& [group, per_s] : leads_) {
        probe.leads.push_back({.group = group, .requests_per_s = per_s});
    }
    if (client.copy().feature_level() >= model::kFeatureLevel2) {
        probe.ahead = ahead_;
    } else {
        probe.conditions.set(Condition::kSagaIsParked, false);
        probe.conditions.set(Condition::kViewIsParked, false);
        probe.conditions.set(Condition::kDamageStays, false);
        probe.conditions.set(Condition::kOpenOrphans, false);
    }
    const MonoTime sent = world_.mono_now();
    const bool is_direct = !host_.is_silent(world::control_address(node));
    const auto answered = co_await client.probe(node, std::move(probe));
    if (answered && !is_hearsay(node)) {
        answered_[node] = world_.mono_now();
        if (is_direct) {
            round_trips_[node].add(world_.mono_now(), world_.mono_now() - sent);
        }
        clocks_.take(node, sent, *answered);
        light_.take({.from = node,
                     .sent = answered->reading.wall,
                     .round_trip = world_.mono_now() - sent,
                     .light_floor = light_floor(client.state(), world_.node(), node)},
                    clocks_.off());
        if (clocks_.asks() || partitions_.replicas.clock().lags()) {
            judge_clocks(client);
            publish();
        }
    } else if (!answered && answered.error().code == Errc::kInvalid) {
        world_.log().debug("probe_refused", {{"by", node}, {"why", answered.error().detail}});
        if (answered.error().detail.contains(removal_of(world_.node()))) {
            note_removal(to_string(node));
        }
    }
    asked_.erase(node);
}

void Probes::note_removal(std::string_view told_by) {
    if (!std::exchange(is_removed_, true)) {
        world_.log().error("removed_from_the_cluster", {{"told_by", told_by}});
    }
}

void Probes::take(NodeId from, const Probe& probe) {
    if (!admit(from, probe)) {
        return;
    }
    const bool was_up = is_up(from);
    Heard& heard = heard_[from];
    const Heard before = std::exchange(heard, {.at = world_.mono_now(),
                                               .leads = {},
                                               .conditions = probe.conditions,
                                               .ahead = probe.ahead,
                                               .revision = probe.revision});
    note_room(from, probe.conditions);
    for (const Led& led : probe.leads) {
        heard.leads.emplace(led.group, led.requests_per_s);
    }
    if (!was_up || has_changed(before, heard)) {
        publish();
    }
}

bool Probes::is_up(NodeId node) const {
    if (node == world_.node()) {
        return true;
    }
    return heard_ago(node).value_or(kUpFor) < kUpFor &&
           !heard_.at(node).conditions.has(Condition::kDiskHangs);
}

bool Probes::reports(NodeId node, Condition why) const {
    return conditions_of(node).has(why) && heard_ago(node).value_or(0ns) < kUpFor;
}

std::optional<Duration> Probes::heard_ago(NodeId node) const {
    const auto found = heard_.find(node);
    if (found == heard_.end()) {
        return std::nullopt;
    }
    const Heard& heard = found->second;
    return heard.is_vouched ? 0ns : world_.mono_now() - heard.at + (heard.is_hearsay ? kUpFor : 0s);
}

std::optional<Percentiles> Probes::round_trips_to(NodeId node) const {
    const auto found = round_trips_.find(node);
    return found == round_trips_.end() || host_.is_silent(world::control_address(node))
               ? std::nullopt
               : found->second.percentiles(world_.mono_now());
}

Duration Probes::silence_of(NodeId node) const {
    const auto found = answered_.find(node);
    const MonoTime since = found == answered_.end() ? began_ + kTimeToStart : found->second;
    return node == world_.node() ? 0ns : std::max<Duration>(0ns, world_.mono_now() - since);
}

std::vector<NodeId> Probes::hears() const {
    std::vector<NodeId> up;
    for (const auto& [node, heard] : heard_) {
        if (!heard.is_hearsay && is_up(node) && world_.mono_now() - heard.at < kHeardFor &&
            !host_.is_silent(world::control_address(node))) {
            up.push_back(node);
        }
    }
    CHECK(std::ranges::is_sorted(up), "other nodes refuse news that is out of order");
    return up;
}

NodeId Probes::leader_of(GroupId group) const {
    const multiraft::GroupView* here = host_.find(group);
    if (here != nullptr ? here->is_leader()
                        : leads_.contains(group) && !led_here_.contains(group)) {
        return world_.node();
    }
    const auto leader = last_leader(group);
    return leader == heard_.end() ? NodeId() : leader->first;
}

// A former leader may still claim the group, so the latest probe wins.
std::map<NodeId, Probes::Heard>::const_iterator Probes::last_leader(GroupId group) const {
    auto last = heard_.end();
    for (auto each = heard_.begin(); each != heard_.end(); ++each) {
        const bool leads = each->second.leads.contains(group) && is_up(each->first);
        if (leads && (last == heard_.end() || each->second.at > last->second.at)) {
            last = each;
        }
    }
    return last;
}

std::optional<std::uint64_t> Probes::requests_per_s(GroupId group) const {
    if (const auto here = leads_.find(group); here != leads_.end()) {
        return here->second;
    }
    const auto leader = last_leader(group);
    return leader == heard_.end() || leader->second.is_hearsay
               ? std::nullopt
               : std::optional(leader->second.leads.at(group));
}

void Probes::look_at_guards() {
    bool is_unconfirmed = false;
    bool has_diverged = false;
    for (const GroupId id : host_.groups()) {
        const raft::Core& core = host_.find(id)->core;
        const auto is_unheard = [&](const raft::Member& voter) {
            const auto at = addresses_.address_of(id, voter.id);
            return at && at->node != world_.node() && !heard_ago(at->node);
        };
        has_diverged |= core.has_diverged();
        is_unconfirmed |= id != kDirectoryGroup && core.is_guarded() &&
                          std::ranges::any_of(core.membership().voters, is_unheard);
    }
    conditions_here_.set(Condition::kUnconfirmed, is_unconfirmed);
    conditions_here_.set(Condition::kDiverged, has_diverged);
}

void Probes::count(bool is_due) {
    look_at_guards();
    std::map<GroupId, Rate> led;
    for (const GroupId group : host_.groups()) {
        if (!host_.find(group)->is_leader()) {
            continue;
        }
        const auto before = led_here_.find(group);
        Rate rate = before == led_here_.end() ? Rate{} : before->second;
        if (is_due) {
            const std::uint64_t requests = partitions_.replicas.requests_of(group);
            const std::uint64_t since = requests - std::min(requests, rate.requests);
            rate = {.requests = requests, .per_s = (rate.per_s * 3 + since * kTimesASecond) / 4};
        }
        led.emplace(group, rate);
    }
    led_here_ = std::move(led);
    if (!world_.is_first_reactor()) {
        return;
    }
    leads_.clear();
    ahead_ = find_ahead();
    for (const auto& [group, rate] : led_here_) {
        leads_.emplace(group, rate.per_s);
    }
    for (auto& [reactor, report] : reports_) {
        if (is_due && report.rounds_old++ == kUpFor / kProbeEvery) {
            world_.log().error("reactor_is_stuck", {{"reactor", reactor}});
        }
        leads_.insert(report.leads.begin(), report.leads.end());
        ahead_.join(report.ahead);
    }
}

// ---- Between the reactors of this node

struct Probes::Bulletin {
    std::map<NodeId, Heard> heard;
    std::map<NodeId, MonoTime> answered;
    std::map<GroupId, std::uint64_t> leads;
    Conditions conditions;
    std::set<NodeId> full;
    std::set<NodeId> refused;
    PeerClocks::Verdict clocks;
    std::vector<Seat> seats;
    bool is_removed;
    StampsAhead ahead;
    std::optional<Panel> panel;
    std::map<world::Address, multiraft::Link> links = {};
};

void Probes::publish() {
    if (reactors_.is_alone() || !world_.is_first_reactor()) {
        return;
    }
    Bulletin next{heard_,
                  answered_,
                  leads_,
                  conditions_,
                  full_,
                  light_.refused(),
                  clocks_.verdict(),
                  addresses_.seats(),
                  is_removed_,
                  ahead_,
                  panel_};
    for (const NodeId node : addresses_.others()) {
        next.links[world::control_address(node)] = host_.link_to(world::control_address(node));
    }
    const auto shared = std::make_shared<const Bulletin>(std::move(next));
    reactors_.tell_others([shared](Probes& there) { there.take(*shared); }, world::IfFull::kDrop);
}

void Probes::take(const Bulletin& bulletin) {
    heard_ = bulletin.heard;
    answered_ = bulletin.answered;
    leads_ = bulletin.leads;
    conditions_ = bulletin.conditions;
    full_ = bulletin.full;
    is_removed_ = bulletin.is_removed;
    ahead_ = bulletin.ahead;
    light_.set_refused(bulletin.refused);
    clocks_.follow(bulletin.clocks);
    addresses_.learn(bulletin.seats);
    host_.borrow_links(bulletin.links);
    panel_ = bulletin.panel;
    choose_pulses();
}

Task<void> Probes::report_to_first(DirectoryClient& client) {
    under_way_.spawn("watch_elections", watch_elections());
    for (MonoTime due{};;) {
        const MonoTime now = world_.mono_now();
        count(now >= due);
        due = now >= due ? now + kProbeEvery : due;
        Report report{.conditions = conditions_here_,
                      .ahead = find_ahead(),
                      .settles_the_time = has_group_that_settles_the_time(),
                      .is_an_active_region = is_an_active_region(host_, client.state()),
                      .overdue = panel_ ? calls_.overdue(kOverdueAfter) : std::set<NodeId>{}};
        for (const auto& [group, rate] : led_here_) {
            report.leads.emplace(group, rate.per_s);
        }
        const auto work = [from = world_.reactor(), report](Probes& first) {
            first.take(from, report);
        };
        reactors_.tell(world::kFirstReactor, work, world::IfFull::kDrop);
        const MonoTime until = clocks_.asks() ? now + kAsksEvery : due;
        static_cast<void>(co_await world::with_deadline(world_.scheduler(), until, await_news()));
    }
}

void Probes::take(base::ReactorId from, Report report) {
    if (has_changed(reports_[from], report)) {
        news_.wake_all();
    }
    reports_[from] = std::move(report);
}

bool Probes::any_reports(bool Report::* what) const {
    return std::ranges::any_of(std::views::values(reports_), what);
}

// ---- Stamps that are ahead
//
// Finds stamps that a wrong clock has left ahead of the time, so that they do not spread
// (decision 61).

// A branch that follows has only the stamps of its home, which reports them.
StampsAhead Probes::find_ahead() const {
    clock::DurableClock& clock = partitions_.replicas.clock();
    if (clock.asks() || clock.lags()) {
        return {};
    }
    const Hlc limit = Hlc::at(clock.stamping_wall()).ahead_by(clock::kAheadFrom);
    StampsAhead found{.of_clock = clock.last() > limit ? clock.last() : Hlc{}};
    for (const auto& [group, rate] : led_here_) {
        const auto here = partitions_.replicas.here(group);
        if (!here || !here->machine.now().state.is_home()) {
            continue;
        }
        const partition::Record& record = here->machine.now();
        const Hlc reached =
            std::max({record.seen.newest(), record.state.after, here->group.core.stamp_floor(),
                      here->group.core.ceiling(), partitions_.replicas.ahead_until(group)});
        if (reached > limit) {
            found.join({.group = group, .of_group = reached});
        }
    }
    return found;
}

StampsAhead Probes::stamps_ahead_on(NodeId node) const {
    if (node == here()) {
        return ahead_;
    }
    return is_up(node) ? heard_.at(node).ahead : StampsAhead{};
}

bool Probes::runs_ahead(NodeId node) const {
    const auto is_ahead = [this](NodeId one) { return conditions_of(one).has(Condition::kAhead); };
    return is_ahead(node) &&
           !(is_ahead(here()) && std::ranges::all_of(addresses_.others(), is_ahead));
}

bool Probes::runs_ahead(const directory::Branch& branch) const {
    bool has_such_voter = false;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.votes() && runs_ahead(replica.node)) {
            has_such_voter = true;
        } else if (replica.votes() && is_up(replica.node)) {
            return false;
        }
    }
    return has_such_voter;
}

bool Probes::is_fit_to_lead(const directory::State& state, NodeId node) const {
    const directory::Member* const member = state.find(node);
    return member != nullptr && member->state == directory::MemberState::kServing &&
           !conditions_of(node).bar_leading() && !clocks_.off().contains(node);
}

bool Probes::has_other_leader(const directory::State& state, GroupId group) const {
    const auto is_fit = [&](const auto& at) {
        const NodeId node = at.second.node;
        const bool may_be_up = is_up(node) || silence_of(node) == Duration::zero();
        return node != here() && at.second.votes() && at.second.is_wanted() && may_be_up &&
               is_fit_to_lead(state, node);
    };
    const directory::Branch* const branch = state.find(group);
    return branch != nullptr && std::ranges::any_of(branch->replicas, is_fit);
}

// ---- Disks
//
// What the conditions of the nodes' disks mean for their groups.

void Probes::note_room(NodeId node, Conditions conditions) {
    if (conditions.has(Condition::kDiskLow)) {
        full_.insert(node);
    } else {
        full_.erase(node);
    }
}

bool Probes::has_room(GroupId id, const AddressBook& addresses) const {
    const multiraft::GroupView* const group = host_.find(id);
    if (full_.empty() || group == nullptr) {
        return true;  // As always.
    }
    const auto& voters = group->core.membership().voters;
    const auto full = std::ranges::count_if(voters, [&](const raft::Member& voter) {
        const auto at = addresses.address_of(id, voter.id);
        return at && full_.contains(at->node);
    });
    return 2 * static_cast<std::size_t>(full) < voters.size();
}

bool Probes::can_write(const directory::Branch& branch) const {
    int able_lead = 0;
    bool has_trouble = false;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.votes()) {
            const bool is_troubled = reports(replica.node, Condition::kDiskLow) ||
                                     reports(replica.node, Condition::kDiskHangs);
            has_trouble = has_trouble || is_troubled;
            able_lead += !is_troubled && is_up(replica.node) ? 1 : -1;
        }
    }
    return !directory::has_lost_majority(branch) && (!has_trouble || able_lead > 0);
}

bool Probes::lacks_changes(const directory::State& copy) const {
    return std::ranges::any_of(
        heard_, [&](const auto& at) { return at.second.revision > copy.revision(); });
}

bool Probes::is_left_behind(const directory::State& copy) const {
    return conditions_.has(Condition::kDiskFull) && lacks_changes(copy);
}

}  // namespace distkv::control
