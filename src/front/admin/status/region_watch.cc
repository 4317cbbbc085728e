#include "admin/status/region_watch.h"

#include <numeric>

#include "directory/next_change.h"
#include "directory/pins.h"
#include "directory/voters.h"
#include "world/scope.h"

namespace distkv::admin {

namespace {

constexpr Duration kDirectorySpreadsWithin = 3s;
constexpr Duration kCompareQuestionTimeout = 3s;  // A missing answer spoils the verdict.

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

// Nodes that do not answer within this time are left out of an overview.
constexpr Duration kReportTimeout = std::chrono::seconds(1);

// The first byte of a question; its argument follows. These numbers are on the wire. Arguments
// and answers are JSON, except for a RegionReport.
enum class Question : std::uint8_t {
    kReport = 1,     // A RegionReport.
    kRpo = 2,        // The same, with exposed homes.
    kLocks = 3,      // For a ListTransactions, a TransactionList.
    kHeat = 4,       // A HotList.
    kLedger = 5,     // For the id of a keyspace, a NodeLedger.
    kLinks = 6,      // A list of RoundTrip.
    kRevision = 7,   // For a revision of the directory, no bytes, once the node has it.
    kParked = 8,     // A list of ParkedSaga.
    kReadiness = 9,  // For an AskReadiness, a Readiness.
    kCompare = 10,   // For an AskToCompare, Comparisons.
};

// Returns the raw answers. It skips this node, and nodes that are down.
Task<std::map<NodeId, Bytes>> answers_of(const WatchParts& parts, std::set<NodeId> nodes,
                                         Question kind, Bytes argument, Duration timeout) {
    const Bytes question = static_cast<char>(kind) + argument;
    std::map<NodeId, Bytes> answers;
    // These answers may name pinned keys, so they must not take a detour through another region.
    const bool names_keys =
        (kind == Question::kLocks || kind == Question::kHeat || kind == Question::kParked) &&
        std::ranges::any_of(parts.copy.state().contents().keyspaces,
                            [](const auto& at) { return at.second.pin.is_set(); });
    const auto ask_one = [&](NodeId node) -> Task<void> {
        const world::Address to = world::control_address(node);
        auto asking = names_keys
                          ? parts.calls.ask_directly(to, peer::Service::kRegions, question, timeout)
                          : parts.calls.ask(to, peer::Service::kRegions, question, timeout);
        auto answer = co_await std::move(asking);
        if (answer) {
            answers[node] = *std::move(answer);
        }
    };
    world::Scope asking(parts.world.scheduler());
    for (const NodeId node : nodes) {
        if (node != parts.world.node() && parts.probes.is_up(node)) {
            asking.spawn("ask", ask_one(node));
        }
    }
    co_await asking.join();
    co_return answers;
}

// Asks all other nodes at once, and returns a result for each member. That of this node, and of
// one that has not answered in time, is kUnknown.
template <class Answer>
Task<std::map<NodeId, Result<Answer>>> gather(const WatchParts& parts, Question question,
                                              Bytes argument, time::Budget budget,
                                              Duration most = kReportTimeout) {
    const std::set<NodeId> nodes = present_members(parts.copy.state());
    const Duration timeout = std::min(most, budget.left(parts.world.mono_now()));
    const auto answers = co_await answers_of(parts, nodes, question, std::move(argument), timeout);
    std::map<NodeId, Result<Answer>> all;
    for (const NodeId node : nodes) {
        all.emplace(node, answers.contains(node) ? from_json<Answer>(answers.at(node))
                                                 : fail(Errc::kUnknown, "no answer"));
    }
    co_return all;
}

Task<RegionReports> ask_reports(const WatchParts& parts, std::set<NodeId> nodes, Question question,
                                Duration timeout) {
    RegionReports reports;
    const auto answers = co_await answers_of(parts, std::move(nodes), question, {}, timeout);
    for (const auto& [node, answer] : answers) {
        if (auto report = decode_region_report(answer)) {
            reports[node] = *std::move(report);
        }
    }
    co_return reports;
}

Task<RegionReports> ask_others(const WatchParts& parts, Question question, time::Budget budget) {
    return ask_reports(parts, present_members(parts.copy.state()), question,
                       std::min(kReportTimeout, budget.left(parts.world.mono_now())));
}

}  // namespace

RegionWatch::RegionWatch(const WatchParts& parts) : parts_(parts) {
    parts_.calls.serve(peer::Service::kRegions, [this](peer::Call& call, Bytes question) {
        return serve(call.from.node, std::move(question));
    });
}

Task<Readiness> RegionWatch::node_readiness(AskReadiness asked) {
    co_await await_revision(asked.revision);
    const auto work = [asked](RegionWatch& there) { return own_readiness(there.parts_, asked); };
    Readiness all;
    const auto each = co_await reactors_.ask_all(work);
    for (const Readiness& one : each) {
        all.ready.append_range(one.ready);
        all.outdated.append_range(one.outdated);
    }
    co_return all;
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
            co_return to_json(CO_TRY(co_await ledger_.node_ledger(asked))).line();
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
            co_return to_json(co_await comparer_.node_comparisons(asked)).line();
        }
        case Question::kHeat:
            co_return to_json(co_await node_heat(asker)).line();
        case Question::kParked:
            co_return to_json(co_await node_parked(asker)).line();
        case Question::kLinks:
            co_return to_json(own_links(parts_)).line();
        case Question::kRpo:
            co_return encode(co_await own_for_rpo());
        case Question::kReport:
            break;
    }
    co_return encode(co_await node_report());  // Also for a question of a later release.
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
    RegionReports reports =
        co_await ask_reports(parts_, std::move(leaders), Question::kReport, kReportTimeout / 2);
    reports[parts_.world.node()] = co_await node_report();
    const auto work = [reports](RegionWatch& there) { return own_exposed(there.parts_, reports); };
    co_return joined(co_await reactors_.ask_all(work));
}

Task<RegionReports> RegionWatch::ask_all(time::Budget budget) {
    RegionReports reports = co_await ask_others(parts_, Question::kReport, budget);
    reports[parts_.world.node()] = co_await node_report();
    co_return reports;
}

Task<RegionReports> RegionWatch::ask_for_rpo(time::Budget budget) {
    const MonoTime began = parts_.world.mono_now();
    RegionReports reports = co_await ask_others(parts_, Question::kRpo, budget);
    RegionReport here = co_await own_for_rpo();
    const std::uint64_t took = whole_micros(parts_.world.mono_now() - began);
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

Task<TransactionList> RegionWatch::ask_for_transactions(ListTransactions asked,
                                                        time::Budget budget) {
    auto all =
        co_await gather<TransactionList>(parts_, Question::kLocks, to_json(asked).line(), budget);
    all.erase(parts_.world.node());
    std::vector<TransactionList> lists;
    lists.push_back(co_await node_transactions(asked, parts_.world.node()));
    for (const auto& [node, list] : all) {
        lists.push_back(list.value_or(TransactionList{.unanswered = {node}}));
    }
    co_return joined(std::move(lists), asked.limit);
}

Task<HotList> RegionWatch::ask_for_heat(time::Budget budget) {
    auto answers = co_await gather<HotList>(parts_, Question::kHeat, {}, budget);
    const HotList here = co_await node_heat(parts_.world.node());
    answers[parts_.world.node()] = here;
    HotList all;
    for (const auto& [node, one] : answers) {
        one ? add_spots(*one, all) : all.unanswered.push_back(node);
    }
    co_return all;
}

Task<ParkedSagas> RegionWatch::ask_for_parked(time::Budget budget) {
    auto answers = co_await gather<std::vector<ParkedSaga>>(parts_, Question::kParked, {}, budget);
    answers.erase(parts_.world.node());
    ParkedSagas all;
    all.sagas = co_await node_parked(parts_.world.node());
    for (const auto& [node, more] : answers) {
        more ? all.sagas.append_range(*more) : all.unanswered.push_back(node);
    }
    co_return all;
}

Task<std::vector<RoundTrip>> RegionWatch::ask_for_links(time::Budget budget) {
    const auto answers =
        co_await gather<std::vector<RoundTrip>>(parts_, Question::kLinks, {}, budget);
    std::vector<RoundTrip> links = own_links(parts_);
    for (const auto& [node, more] : answers) {
        links.append_range(more.value_or(std::vector<RoundTrip>()));
    }
    co_return links;
}

Task<void> RegionWatch::await_directory_everywhere(time::Budget budget) {
    co_await await_reactors();
    const std::set<NodeId> nodes = present_members(parts_.copy.state());
    static_cast<void>(co_await answers_of(
        parts_, nodes, Question::kRevision, std::to_string(parts_.copy.state().revision()),
        std::min(kDirectorySpreadsWithin, budget.left(parts_.world.mono_now()) / 2)));
}

Task<std::map<NodeId, std::optional<Readiness>>> RegionWatch::ask_for_readiness(
    std::optional<std::uint64_t> age_ms_max, time::Budget budget) {
    const AskReadiness asked{parts_.copy.state().revision(), age_ms_max};
    const auto answers = co_await gather<Readiness>(
        parts_, Question::kReadiness, to_json(asked).line(), budget, kDirectorySpreadsWithin);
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
    auto answers =
        co_await gather<NodeLedger>(parts_, Question::kLedger, to_string(keyspace), budget);
    const Result<NodeLedger> here = co_await ledger_.node_ledger(keyspace);
    answers[parts_.world.node()] = here;
    for (const auto& [node, one] : answers) {
        one ? into.nodes.push_back(*one) : into.unanswered.push_back(node);
    }
}

Task<Comparisons> RegionWatch::ask_to_compare(AskToCompare asked, time::Budget budget) {
    const auto answers = co_await gather<Comparisons>(
        parts_, Question::kCompare, to_json(asked).line(), budget, kCompareQuestionTimeout);
    Comparisons all = co_await comparer_.node_comparisons(asked);
    for (const auto& [node, more] : answers) {
        all.append_range(more.value_or(Comparisons()));
    }
    co_return all;
}

// ---- Joining the answers of this node's reactors
//
// Joins what the reactors of this node know into its answers to RegionWatch.

Task<RegionReport> RegionWatch::node_report() {
    const auto work = [](RegionWatch& there) { return own_report(there.parts_); };
    co_return joined(co_await reactors_.ask_all(work));
}

Task<HotList> RegionWatch::node_heat(NodeId asker) {
    const auto each = co_await reactors_.ask_all(
        [=](RegionWatch& there) { return own_heat(there.parts_, asker); });
    HotList all;
    for (const HotList& one : each) {
        add_spots(one, all);
    }
    co_return all;
}

Task<TransactionList> RegionWatch::node_transactions(ListTransactions asked, NodeId asker) {
    const auto work = [=](RegionWatch& there) {
        return own_transactions(there.parts_, asked, asker);
    };
    co_return joined(co_await reactors_.ask_all(work), asked.limit);
}

Task<std::vector<ParkedSaga>> RegionWatch::node_parked(NodeId asker) {
    const auto each = co_await reactors_.ask_all(
        [=](RegionWatch& there) { return own_parked(there.parts_, asker); });
    co_return std::ranges::to<std::vector>(std::views::join(each));
}

Task<std::uint64_t> RegionWatch::journal_bytes(KeyspaceId id) {
    const auto work = [id](RegionWatch& there) { return own_journal_bytes(there.parts_, id); };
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
