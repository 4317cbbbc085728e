#include "admin/status/region_watch.h"

#include <numeric>
#include <ranges>

#include "admin/status/held_keys.h"
#include "control/reconcile/healing.h"
#include "directory/branch.h"
#include "directory/next_change.h"
#include "directory/pins.h"
#include "directory/voters.h"
#include "world/scope.h"

namespace distkv::admin {

namespace {

constexpr Duration kDirectorySpreadsWithin = 3s;
constexpr Duration kCompareQuestionTimeout = 3s;  // A missing answer spoils the verdict.

// One report reads at most this much of the log to count writes. Clients wait while it is decoded.
constexpr std::size_t kCountedBytesMax = std::size_t{2} << 20;

std::uint64_t micros(Duration span) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(0, span / 1us));
}

std::set<KeyspaceId> exposed_keyspaces(const directory::State& state, const RegionReport& report) {
    std::set<KeyspaceId> keyspaces;
    for (const auto& [home, closed] : report.closed) {
        if (const directory::Branch* const branch = state.find(home)) {
            keyspaces.insert(branch->keyspace);
        }
    }
    return keyspaces;
}

void add_spots(const HotList& more, HotList& all) {
    all.partitions.append_range(more.partitions);
    all.keys.append_range(more.keys);
}

std::set<NodeId> present_members(const directory::State& state) {
    std::set<NodeId> nodes;
    for (const auto& [node, member] : state.contents().members) {
        if (!member.is_removed()) {
            nodes.insert(node);
        }
    }
    return nodes;
}

}  // namespace

RegionWatch::RegionWatch(const Parts& parts) : parts_(parts) {
    parts_.calls.serve(peer::Service::kRegions, [this](peer::Call& call, Bytes question) {
        return serve(call.from.node, std::move(question));
    });
}

Task<Result<Bytes>> RegionWatch::serve(NodeId asker, Bytes question) {
    const Bytes argument = question.empty() ? Bytes() : question.substr(1);
    switch (static_cast<Question>(question.empty() ? 0 : question.front())) {
        case Question::kLocks: {
            const auto asked = CO_TRY(from_json<ListTransactions>(argument));
            co_return to_json(co_await node_transactions(asked, asker)).line();
        }
        case Question::kLedger: {
            const auto asked = CO_TRY(from_json<KeyspaceId>(argument));
            co_return to_json(CO_TRY(co_await node_ledger(asked))).line();
        }
        case Question::kRevision: {
            const auto wanted = CO_TRY(from_json<std::uint64_t>(argument));
            co_await await_revision(wanted);
            co_return Bytes();
        }
        case Question::kReadiness: {
            const auto asked = CO_TRY(from_json<AskReadiness>(argument));
            co_return to_json(co_await node_readiness(asked)).line();
        }
        case Question::kCompare: {
            const auto asked = CO_TRY(from_json<AskToCompare>(argument));
            co_return to_json(co_await node_comparisons(asked)).line();
        }
        case Question::kHeat:
            co_return to_json(co_await node_heat(asker)).line();
        case Question::kParked:
            co_return to_json(co_await node_parked(asker)).line();
        case Question::kLinks:
            co_return to_json(own_links()).line();
        case Question::kRpo:
            co_return encode(co_await own_for_rpo());
        case Question::kReport:
            break;
    }
    co_return encode(co_await node_report());  // Also for a question of a later release.
}

template <class Answer>
Task<std::map<NodeId, Result<Answer>>> RegionWatch::gather(Question question, Bytes argument,
                                                           time::Budget budget, Duration most) {
    const std::set<NodeId> nodes = present_members(parts_.copy.state());
    const Duration timeout = std::min(most, budget.left(parts_.world.mono_now()));
    const auto answers = co_await answers_of(nodes, question, std::move(argument), timeout);
    std::map<NodeId, Result<Answer>> all;
    for (const NodeId node : nodes) {
        all.emplace(node, answers.contains(node) ? from_json<Answer>(answers.at(node))
                                                 : fail(Errc::kUnknown, "no answer"));
    }
    co_return all;
}

RegionReport RegionWatch::own() const {
    const directory::State& directory = parts_.copy.state();
    RegionReport report;
    for (const auto& [node, member] : directory.contents().members) {
        const auto measured = parts_.host.measured_round_trip(world::control_address(node));
        if (measured && parts_.probes.is_up(node)) {
            report.round_trips_us[node] = micros(*measured);
        }
    }
    for (const GroupId group : parts_.host.groups()) {
        const directory::Branch* const branch = directory.find(group);
        const partition::StoreMachine* const machine = parts_.store.find(group);
        if (branch == nullptr || machine == nullptr || !parts_.host.find(group)->is_leader()) {
            continue;
        }
        for (const GroupId peer : directory.peers_of(group)) {
            if (const auto behind = parts_.replicator.exchange().behind(group, peer)) {
                report.behind[peer] = *behind;
            }
        }
        if (const auto* const led = parts_.partitions.replicas.last_led(group);
            led != nullptr && machine->now().state.rules().has_peers) {
            model::RegionStamps has = led->active.news.closed();
            for (const model::Origin& peer : machine->now().state.peers) {
                has.raise(peer.region, machine->now().seen.of(peer));
            }
            report.active[group] = {led->active.held_bytes, led->active.crowded_keys,
                                    parts_.partitions.merger.is_drained(group), std::move(has)};
            report.active[group].is_outdated =
                machine->now().peering.is_outdated &&
                directory.cluster().feature_level >= model::kFeatureLevel2;
        }
        if (!branch->is_sole_home()) {
            const auto age = parts_.partitions.replicas.age_of(group);
            report.branches[group] = {.is_whole = machine->now().has_copy(),
                                      .age_us = age ? std::optional(micros(*age)) : std::nullopt};
        }
        if (const auto best = foremost(group); best && safety().standbys_of(group).empty()) {
            report.closed[group] = parts_.replicator.progress_of(*best).value().closed.word;
        }
        for (const GroupId follower : directory.followers_of(group)) {
            const auto progress = parts_.replicator.progress_of(follower);
            if (progress && progress->taken && parts_.probes.leader_of(follower) != NodeId{}) {
                report.behind[follower] =
                    progress->committed - std::min(*progress->taken, progress->committed);
            }
        }
    }
    return report;
}

Safety RegionWatch::safety() const {
    const multiraft::GroupView* const voters = parts_.host.find(directory::kDirectoryGroup);
    const auto is_up = [this](NodeId node) { return parts_.probes.is_up(node); };
    return {
        parts_.copy.state(),
        [this, is_up](GroupId group) {
            // While a group changes its members, silence_of() reports it as soon as any one of its
            // nodes is silent. So such a group counts as silent only without a live majority.
            const directory::Branch& branch = *parts_.copy.state().find(group);
            return parts_.failovers.silence_of(branch) >= control::kFailoverSilence &&
                   (!directory::is_changing(branch) ||
                    !control::has_live_majority({is_up, {}}, branch));
        },
        [this](GroupId group) { return parts_.probes.can_write(*parts_.copy.state().find(group)); },
        voters == nullptr ||
            is_directory_majority(parts_.copy.state(), voters->core.membership(), is_up),
        is_up,
        [this](GroupId group) {
            return parts_.probes.runs_ahead(*parts_.copy.state().find(group));
        },
        [this](NodeId node) { return parts_.probes.conditions_of(node); }};
}

bool RegionWatch::are_voters_settled() const {
    const directory::State& state = parts_.copy.state();
    const multiraft::GroupView* const group = parts_.host.find(directory::kDirectoryGroup);
    const auto always = [](auto) { return true; };
    const auto votes = [&state](NodeId node) { return state.find(node)->directory_voter; };
    const std::vector<NodeId> wanted = directory::choose_directory_voters(state, always);
    return group != nullptr && !group->core.membership().is_joint() &&
           !directory::next_directory_change(state, group->core.membership(), always) &&
           group->core.membership().voters.size() == wanted.size() &&
           std::ranges::all_of(wanted, votes);
}

// Returns the follower that lags least, among those that are up; nullopt if the home is not led
// here.
std::optional<GroupId> RegionWatch::foremost(GroupId home) const {
    std::optional<GroupId> best;
    Duration least = Duration::max();
    for (const GroupId follower : parts_.copy.state().followers_of(home)) {
        const auto one = parts_.replicator.progress_of(follower);
        if (one && one->taken && one->caught_up && !safety().is_silent(follower) &&
            one->lag < least) {
            best = follower;
            least = one->lag;
        }
    }
    return best;
}

// A failover rolls a whole keyspace back to where its slowest partition stands. So this first asks
// the leaders of the other partitions how far those are.
Task<RegionReport> RegionWatch::own_for_rpo() {
    std::set<NodeId> leaders;
    const auto exposed = exposed_keyspaces(parts_.copy.state(), co_await node_report());
    for (const KeyspaceId id : exposed) {
        for (const GroupId home : parts_.copy.state().branches_in(id)) {
            leaders.insert(parts_.probes.leader_of(home));
        }
    }
    RegionReports reports = co_await ask(std::move(leaders), Question::kReport, kReportTimeout / 2);
    reports[parts_.world.node()] = co_await node_report();
    const auto work = [reports](RegionWatch& there) { return there.own_exposed(reports); };
    co_return joined(co_await reactors_.ask_all(work));
}

Task<Result<RegionReport>> RegionWatch::own_exposed(RegionReports reports) {
    RegionReport report = own();
    std::size_t bytes_left = kCountedBytesMax;
    for (const KeyspaceId id : exposed_keyspaces(parts_.copy.state(), report)) {
        const Hlc cut = safety().cut_of(id, reports);
        for (const GroupId home : parts_.copy.state().branches_in(id)) {
            const auto best = report.closed.contains(home) ? foremost(home) : std::nullopt;
            if (const auto kept = best ? parts_.replicator.progress_of(*best, cut) : std::nullopt) {
                const auto writes = co_await writes_behind(home, *kept, bytes_left);
                report.exposed[home] = {.lag_us = micros(kept->lag), .writes = writes};
            }
        }
    }
    co_return report;
}

Task<RegionReports> RegionWatch::ask_all(time::Budget budget) {
    RegionReports reports = co_await ask_others(Question::kReport, budget);
    reports[parts_.world.node()] = co_await node_report();
    co_return reports;
}

Task<RegionReports> RegionWatch::ask_for_rpo(time::Budget budget) {
    const MonoTime began = parts_.world.mono_now();
    RegionReports reports = co_await ask_others(Question::kRpo, budget);
    RegionReport here = co_await own_for_rpo();
    const std::uint64_t took = micros(parts_.world.mono_now() - began);
    for (auto& [node, report] : reports) {
        for (auto& [group, home] : report.exposed) {
            home.lag_us += took;
        }
        for (auto& [group, branch] : report.branches) {
            branch.age_us = branch.age_us ? std::optional(*branch.age_us + took) : std::nullopt;
        }
    }
    reports[parts_.world.node()] = std::move(here);
    co_return reports;
}

Task<RegionReports> RegionWatch::ask_others(Question question, time::Budget budget) {
    return ask(present_members(parts_.copy.state()), question,
               std::min(kReportTimeout, budget.left(parts_.world.mono_now())));
}

Task<RegionReports> RegionWatch::ask(std::set<NodeId> nodes, Question question, Duration timeout) {
    RegionReports reports;
    const auto answers = co_await answers_of(std::move(nodes), question, {}, timeout);
    for (const auto& [node, answer] : answers) {
        if (auto report = decode_region_report(answer)) {
            reports[node] = *std::move(report);
        }
    }
    co_return reports;
}

TransactionList RegionWatch::own_transactions(const ListTransactions& asked, NodeId asker) {
    TransactionList list = transactions_at(parts_.partitions.replicas, parts_.copy.state(), asked);
    for (TransactionInfo& one : list.transactions) {
        for (TransactionPart& part : one.partitions) {
            const KeyspaceId keyspace = parts_.store.find(part.partition)->now().state.keyspace;
            part.keys.resize(parts_.border.admits(asker, keyspace) ? part.keys.size() : 0);
        }
    }
    return list;
}

Task<TransactionList> RegionWatch::ask_for_transactions(ListTransactions asked,
                                                        time::Budget budget) {
    auto all = co_await gather<TransactionList>(Question::kLocks, to_json(asked).line(), budget);
    all.erase(parts_.world.node());
    std::vector<TransactionList> lists;
    lists.push_back(co_await node_transactions(asked, parts_.world.node()));
    for (const auto& [node, list] : all) {
        lists.push_back(list.value_or(TransactionList{.unanswered = {node}}));
    }
    co_return joined(std::move(lists), asked.limit);
}

HotList RegionWatch::own_heat(NodeId asker) const {
    using coordinator::Heat;
    const directory::State& state = parts_.copy.state();
    const auto add = [&](std::vector<HotSpot>& spots, Heat::Partition partition, Heat::Uses uses) {
        const auto home = state.branch_of(partition.first, partition.second);
        if (home) {
            spots.push_back({.keyspace = state.find(partition.first)->name,
                             .first_slot = partition.second.value,
                             .last_slot = state.find(*home)->slots.until.value - 1,
                             .leader = parts_.probes.leader_of(*home),
                             .reads_per_s = uses.reads,
                             .writes_per_s = uses.writes,
                             .via = {parts_.world.node()}});
        }
        return home.has_value();
    };
    const Heat::Table rates = parts_.heat.rates(parts_.world.mono_now());
    HotList list;
    for (const auto& [partition, uses] : rates.partitions) {
        add(list.partitions, partition, uses);
    }
    for (const auto& [name, uses] : rates.keys) {
        if (parts_.border.admits(asker, name.first.first) && add(list.keys, name.first, uses)) {
            show_bytes(name.second, list.keys.back().key, list.keys.back().key_base64);
        }
    }
    return list;
}

Task<HotList> RegionWatch::ask_for_heat(time::Budget budget) {
    auto answers = co_await gather<HotList>(Question::kHeat, {}, budget);
    const HotList here = co_await node_heat(parts_.world.node());
    answers[parts_.world.node()] = here;
    HotList all;
    for (const auto& [node, one] : answers) {
        one ? add_spots(*one, all) : all.unanswered.push_back(node);
    }
    co_return all;
}

Task<ParkedSagas> RegionWatch::ask_for_parked(time::Budget budget) {
    auto answers = co_await gather<std::vector<ParkedSaga>>(Question::kParked, {}, budget);
    answers.erase(parts_.world.node());
    ParkedSagas all;
    all.sagas = co_await node_parked(parts_.world.node());
    for (const auto& [node, more] : answers) {
        more ? all.sagas.append_range(*more) : all.unanswered.push_back(node);
    }
    co_return all;
}

std::vector<RoundTrip> RegionWatch::own_links() const {
    const directory::State& state = parts_.copy.state();
    const directory::Member* const here = state.find(parts_.world.node());
    std::vector<RoundTrip> links;
    for (const auto& [node, member] : state.contents().members) {
        if (const auto measured = parts_.probes.round_trips_to(node); measured && here != nullptr) {
            links.push_back({.from = state.cluster().regions.at(here->region).name,
                             .to = state.cluster().regions.at(member.region).name,
                             .p50_ms = static_cast<double>(micros(measured->p50)) / 1000,
                             .p99_ms = static_cast<double>(micros(measured->p99)) / 1000});
        }
    }
    return links;
}

Task<std::vector<RoundTrip>> RegionWatch::ask_for_links(time::Budget budget) {
    const auto answers = co_await gather<std::vector<RoundTrip>>(Question::kLinks, {}, budget);
    std::vector<RoundTrip> links = own_links();
    for (const auto& [node, more] : answers) {
        links.append_range(more.value_or(std::vector<RoundTrip>()));
    }
    co_return links;
}

Task<void> RegionWatch::await_directory_everywhere(time::Budget budget) {
    co_await await_reactors();
    const std::set<NodeId> nodes = present_members(parts_.copy.state());
    static_cast<void>(co_await answers_of(
        nodes, Question::kRevision, std::to_string(parts_.copy.state().revision()),
        std::min(kDirectorySpreadsWithin, budget.left(parts_.world.mono_now()) / 2)));
}

Task<std::map<NodeId, std::optional<Readiness>>> RegionWatch::ask_for_readiness(
    std::optional<std::uint64_t> age_ms_max, time::Budget budget) {
    const AskReadiness asked{parts_.copy.state().revision(), age_ms_max};
    const auto answers = co_await gather<Readiness>(Question::kReadiness, to_json(asked).line(),
                                                    budget, kDirectorySpreadsWithin);
    std::map<NodeId, std::optional<Readiness>> all;
    for (const auto& [node, one] : answers) {
        if (one || one.error().code != Errc::kUnknown) {
            all[node] = one ? std::optional(*one) : std::nullopt;
        }
    }
    all[parts_.world.node()] = co_await node_readiness(asked);
    co_return all;
}

Task<void> RegionWatch::ask_for_ledgers(KeyspaceId keyspace, Residency& into, time::Budget budget) {
    auto answers = co_await gather<NodeLedger>(Question::kLedger, to_string(keyspace), budget);
    const Result<NodeLedger> here = co_await node_ledger(keyspace);
    answers[parts_.world.node()] = here;
    for (const auto& [node, one] : answers) {
        one ? into.nodes.push_back(*one) : into.unanswered.push_back(node);
    }
}

Task<Comparisons> RegionWatch::ask_to_compare(AskToCompare asked, time::Budget budget) {
    const auto answers = co_await gather<Comparisons>(Question::kCompare, to_json(asked).line(),
                                                      budget, kCompareQuestionTimeout);
    Comparisons all = co_await node_comparisons(asked);
    for (const auto& [node, more] : answers) {
        all.append_range(more.value_or(Comparisons()));
    }
    co_return all;
}

Task<std::map<NodeId, Bytes>> RegionWatch::answers_of(std::set<NodeId> nodes, Question kind,
                                                      Bytes argument, Duration timeout) {
    const Bytes question = static_cast<char>(kind) + argument;
    std::map<NodeId, Bytes> answers;
    // These answers may name pinned keys, so they must not take a detour through another region.
    const bool names_keys =
        (kind == Question::kLocks || kind == Question::kHeat || kind == Question::kParked) &&
        std::ranges::any_of(parts_.copy.state().contents().keyspaces,
                            [](const auto& at) { return at.second.pin.is_set(); });
    const auto ask_one = [&](NodeId node) -> Task<void> {
        const world::Address to = world::control_address(node);
        auto asking =
            names_keys ? parts_.calls.ask_directly(to, peer::Service::kRegions, question, timeout)
                       : parts_.calls.ask(to, peer::Service::kRegions, question, timeout);
        auto answer = co_await std::move(asking);
        if (answer) {
            answers[node] = *std::move(answer);
        }
    };
    world::Scope asking(parts_.world.scheduler());
    for (const NodeId node : nodes) {
        if (node != parts_.world.node() && parts_.probes.is_up(node)) {
            asking.spawn("ask", ask_one(node));
        }
    }
    co_await asking.join();
    co_return answers;
}

// ---- Joining the answers of this node's reactors
//
// Joins what the reactors of this node know into its answers to RegionWatch.

Task<RegionReport> RegionWatch::node_report() {
    co_return joined(co_await reactors_.ask_all(std::mem_fn(&RegionWatch::own)));
}

Task<HotList> RegionWatch::node_heat(NodeId asker) {
    const auto each =
        co_await reactors_.ask_all([=](RegionWatch& there) { return there.own_heat(asker); });
    HotList all;
    for (const HotList& one : each) {
        add_spots(one, all);
    }
    co_return all;
}

Task<TransactionList> RegionWatch::node_transactions(ListTransactions asked, NodeId asker) {
    const auto work = [=](RegionWatch& there) { return there.own_transactions(asked, asker); };
    co_return joined(co_await reactors_.ask_all(work), asked.limit);
}

std::vector<ParkedSaga> RegionWatch::own_parked(NodeId asker) const {
    constexpr std::size_t kListedMax = 100;
    std::vector<ParkedSaga> all;
    for (const auto& [name, why] : parts_.sagas.parked) {
        const directory::Keyspace* const keyspace = parts_.copy.state().find(name.first);
        if (keyspace != nullptr && all.size() < kListedMax) {
            all.push_back({keyspace->name, std::string(why)});
            if (parts_.border.admits(asker, name.first)) {
                show_bytes(name.second, all.back().id, all.back().id_base64);
            }
        }
    }
    return all;
}

Task<std::vector<ParkedSaga>> RegionWatch::node_parked(NodeId asker) {
    const auto each =
        co_await reactors_.ask_all([=](RegionWatch& there) { return there.own_parked(asker); });
    co_return std::ranges::to<std::vector>(std::views::join(each));
}

Task<Result<std::uint64_t>> RegionWatch::own_journal_bytes(KeyspaceId id) {
    std::vector<storage::Range> ranges;
    for (const auto& [group, machine] : parts_.store.machines()) {
        if (const partition::GroupState& state = machine->now().state; state.keyspace == id) {
            ranges.push_back(storage::journal_rows(machine->rows_id(state)));
        }
    }
    std::uint64_t bytes = 0;
    for (const storage::Range& range : ranges) {
        bytes += (co_await parts_.store.engine().disk_bytes(range)).value_or(0);
    }
    co_return bytes;
}

Task<std::uint64_t> RegionWatch::journal_bytes(KeyspaceId id) {
    const auto work = [id](RegionWatch& there) { return there.own_journal_bytes(id); };
    const std::vector<std::uint64_t> each = co_await reactors_.ask_all(work);
    co_return std::reduce(each.begin(), each.end());
}

// The wait needs no timeout of its own, because the caller's timeout cancels it.
Task<void> RegionWatch::await_revision(std::uint64_t revision) {
    while (parts_.copy.state().revision() < revision) {
        co_await parts_.world.sleep_for(std::chrono::milliseconds(5));
    }
    co_await await_reactors();
}

// Waits until all reactors have the first reactor's directory. Messages between reactors arrive in
// order, so an empty question from the first reactor arrives after its changes.
Task<void> RegionWatch::await_reactors() {
    const auto ask_all = [](RegionWatch& first) -> Task<Result<bool>> {
        co_return (co_await first.reactors_.ask_all([](RegionWatch&) { return true; })).front();
    };
    static_cast<void>(co_await reactors_.ask(world::kFirstReactor, ask_all));
}

}  // namespace distkv::admin
