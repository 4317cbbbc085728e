// `distkv failover ...`: plans, runs and lists failovers.

#include "cli/admin/verbs.h"
#include "cli/text/format.h"

namespace distkv::cli {

using admin::FailoverInfo;
using admin::FailoverPlan;
using admin::FailoverState;
using admin::FailoverWay;
using admin::KeyspaceFailover;

namespace {

constexpr Duration kDecidedWithin = 5s;
constexpr Duration kMovedWithin = 60s;
constexpr Duration kPollEvery = 200ms;

// ---- Printing

struct FailoverReport {
    std::vector<FailoverInfo> failovers;
    admin::Fields fields() { return {{"failovers", failovers}}; }
};

std::string span_of(std::optional<std::uint64_t> ms) {
    return ms ? short_text(std::chrono::milliseconds(*ms)) : "-";
}

std::string what_run_does(const KeyspaceFailover& keyspace) {
    if (keyspace.way == FailoverWay::kImpossible) {
        return "cannot move: " +
               shown(keyspace.obstacle.value_or("no other region is ready to take over"));
    }
    if (keyspace.way == FailoverWay::kUndecided) {
        return "must wait: its home does not answer, but was heard recently";
    }
    const admin::RpoInfo& rpo = keyspace.rpo;
    const std::string loss = fmt::format(
        "may lose acknowledged writes (RPO: {}{}){}", rpo_text(rpo),
        rpo.cut_off ? "; if the home is only cut off, up to " + rpo_text(*rpo.cut_off) : "",
        keyspace.obstacle ? "; it goes ahead although " + shown(*keyspace.obstacle) : "");
    return fmt::format("{} over to {} in about {}, and {}",
                       keyspace.way == FailoverWay::kPlanned ? "hands" : "fails",
                       shown(keyspace.to), span_of(keyspace.takes_ms),
                       keyspace.way == FailoverWay::kForced ? loss : "loses nothing");
}

void print_if_region_dies(const std::string& region, const KeyspaceFailover& keyspace,
                          const Output& output) {
    const admin::RpoInfo& rpo = keyspace.rpo;
    output.out << fmt::format(
        "  If {} dies now, it {}.\n  It then {}; writes stop for {} or more.\n", region,
        rpo.ms == 0U ? "loses nothing"
                     : "may lose acknowledged writes (RPO: " + rpo_text(rpo) + ")",
        keyspace.automatic ? "fails over automatically" : "waits for `failover run`",
        span_of(keyspace.rto_ms));
    if (rpo.cut_off) {
        output.out << fmt::format(
            "  If {} is cut off, it takes writes for a while: the RPO grows up to {}.\n", region,
            rpo_text(*rpo.cut_off));
    }
}

void print_plan(const FailoverPlan& plan, const Output& output) {
    const std::string region = shown(plan.region);
    if (plan.keyspaces.empty()) {
        output.out << "No keyspace has its home in " << region << ".\n";
    }
    for (const KeyspaceFailover& each : plan.keyspaces) {
        output.out << output.paint(shown(each.keyspace), Tone::kBold)
                   << "\n  With `failover run` it " << what_run_does(each) << ".\n";
        if (each.way != FailoverWay::kForced && each.way != FailoverWay::kLossless && each.rto_ms) {
            print_if_region_dies(region, each, output);
        }
        if (each.lacks_standby.value_or(false)) {
            output.out << "  It is sync and has no third region. Without " << region
                       << " it answers only eventual reads,\n  unless it is set to "
                          "acknowledge=semi-sync.\n";
        }
    }
    output.out << "Without " << region << " the metadata group has " << plan.directory.left
               << " of " << counted(plan.directory.voters, "voter")
               << (plan.directory.keeps_majority
                       ? ", and keeps its majority.\n"
                       : ". That is no majority: no failover\ncan be decided while the region "
                         "is down. Only voters that this node reaches are counted;\nif it is "
                         "cut off, ask another region with --at.\n")
               << (plan.voters_settled
                       ? "Its voters are settled.\n"
                       : "It is still changing its voters, so this may change too.\n");
}

Cell lost_cell(const FailoverInfo& failover) {
    if (failover.lossy > 0) {
        const std::string which = failover.cut ? "all writes after " : "possibly writes after ";
        return Cell(
            failover.kept_until ? which + shown(*failover.kept_until) : "possibly any write",
            Tone::kWarn);
    }
    if (failover.state != FailoverState::kFinished) {
        return Cell("-");
    }
    const std::string quorum = shown(failover.quorum_kept_until);
    if (failover.unverified) {
        return Cell("possibly writes after " + quorum +
                        ", if at the level quorum or if the standby restarted on an old disk",
                    Tone::kWarn);
    }
    return Cell(quorum.empty() ? "nothing"
                               : "nothing, unless written at the level quorum after " + quorum);
}

// Says what a planned failover with an obstacle waits for.
std::string what_stops(const FailoverInfo& failover) {
    return printable(
        fmt::format("{0} stays in {1} while {2}, and moves after that; `distkv failover run {1}` "
                    "chooses another region",
                    failover.keyspace, failover.from, *failover.obstacle));
}

void print_failovers(const FailoverReport& all, const Output& output) {
    if (all.failovers.empty()) {
        output.out << "No keyspace has failed over.\n";
        return;
    }
    Table table({"decided (UTC)", "keyspace", "cause", "from", "to", right("silent"), right("took"),
                 "lost"});
    for (const FailoverInfo& each : all.failovers) {
        table.row(
            {shown(each.decided.substr(0, each.decided.find('.'))), shown(each.keyspace),
             shown(each.cause), shown(each.from), shown(each.to),
             each.silent_ms == 0 ? "-" : span_of(each.silent_ms),
             each.state == FailoverState::kFinished
                 ? span_of(each.took_ms)
                 : fmt::format("{}, {} of {}", shown(each.state), each.settled, each.partitions),
             lost_cell(each)});
    }
    table.print(output);
    for (const FailoverInfo& each : all.failovers) {
        if (each.obstacle) {
            output.out << "Keyspace " << what_stops(each) << ".\n";
        }
        if (each.revived_by) {
            output.out << fmt::format(
                "Writes that the failover of {} from {} lost may be back: a later failover chose a "
                "region\nthat had not given them up yet. Check what you have repeated since.\n",
                shown(each.keyspace), shown(each.from));
        }
        if (each.may_be_torn && each.lossy == 0) {
            output.out << fmt::format(
                "The failover of {} from {} kept all transactions whole, unless a node of its "
                "standby was\nstarted on an older copy of its disk. That could not be checked: "
                "the standby has restarted or\nchanged a leader since it last caught up.\n",
                shown(each.keyspace), shown(each.from));
        } else if (each.may_be_torn) {
            output.out << fmt::format(
                "The failover of {} from {} may have torn transactions: its partitions were not "
                "rolled\nback to one point in time, so some keys may have a transaction's writes "
                "while others lack\nthem. Check your data. `distkv orphans list` shows lost parts "
                "if {} returns.\n",
                shown(each.keyspace), shown(each.from), shown(each.from));
        }
    }
}

// ---- Asking

bool has_way(const FailoverPlan& plan, FailoverWay way) {
    return std::ranges::count(plan.keyspaces, way, &KeyspaceFailover::way) > 0;
}

// Waits a few seconds until the plan is decided for every keyspace. A region that died a moment ago
// no longer answers, but does not count as silent yet.
Task<Result<FailoverPlan>> decided_plan(const AdminClient& client,
                                        const admin::RegionScope& scope) {
    const auto budget = client.world().budget(kDecidedWithin);
    for (;; co_await client.world().sleep_for(kPollEvery)) {
        FailoverPlan plan = CO_TRY(co_await client.ask(admin::kPlanFailover, scope));
        if (!has_way(plan, FailoverWay::kUndecided) || budget.spent(client.world().mono_now())) {
            co_return plan;
        }
    }
}

// Returns, for each keyspace that can move, its failover out of the plan's region: the one under
// way, or else the latest.
FailoverReport failovers_for(const FailoverPlan& plan, const admin::FailoverList& list) {
    std::map<std::string, FailoverInfo> latest;
    for (const FailoverInfo& each : list.failovers) {
        const auto known = latest.find(each.keyspace);
        if (each.from == plan.region &&
            (known == latest.end() || known->second.state != FailoverState::kUnderWay)) {
            latest[each.keyspace] = each;
        }
    }
    FailoverReport ours;
    for (const KeyspaceFailover& each : plan.keyspaces) {
        if (latest.contains(each.keyspace) && each.way != FailoverWay::kImpossible) {
            ours.failovers.push_back(latest.at(each.keyspace));
        }
    }
    return ours;
}

// Shows progress, and returns the failovers when none is under way. Fails if one is stopped.
Task<Result<FailoverReport>> await_failovers(const AdminClient& client, const FailoverPlan& plan,
                                             std::ostream& progress) {
    const auto budget = client.world().budget(kMovedWithin);
    for (std::uint64_t before = 0;; co_await client.world().sleep_for(kPollEvery)) {
        const admin::FailoverList list = CO_TRY(co_await client.ask(admin::kListFailovers));
        FailoverReport ours = failovers_for(plan, list);
        std::uint64_t left = 0;
        for (const FailoverInfo& each : ours.failovers) {
            if (each.obstacle) {
                co_return fail(Errc::kRetry, "keyspace " + what_stops(each));
            }
            left += each.state == FailoverState::kUnderWay ? each.partitions - each.settled : 0;
        }
        if (left == 0) {
            co_return ours;
        }
        if (std::exchange(before, left) != left) {
            progress << counted(left, "partition") << " to go" << std::endl;
        }
        if (budget.spent(client.world().mono_now())) {
            co_return fail(Errc::kRetry,
                           "the failover has not ended within {}, and continues; "
                           "if the region has died meanwhile, run this again",
                           short_text(kMovedWithin));
        }
    }
}

Task<Result<void>> failover_plan(const AdminClient& client, const admin::RegionScope& scope,
                                 const Output& output) {
    const FailoverPlan plan = CO_TRY(co_await decided_plan(client, scope));
    co_return show(plan, print_plan, output);
}

Task<Result<void>> failover_run(const AdminClient& client, const admin::RegionScope& scope,
                                const Output& output) {
    const FailoverPlan plan = CO_TRY(co_await decided_plan(client, scope));
    std::ostream& notes = output.json ? output.err : output.out;
    if (plan.keyspaces.empty() && !output.json) {
        notes << "There is no home to move out of " << shown(plan.region) << ".\n";
        co_return Result<void>();
    }
    for (const KeyspaceFailover& each : plan.keyspaces) {
        notes << "Keyspace " << shown(each.keyspace) << " " << what_run_does(each) << "."
              << std::endl;
    }
    const admin::RunFailover request{scope.region, scope.keyspace,
                                     has_way(plan, FailoverWay::kForced)};
    if (auto begun = co_await client.ask(admin::kRunFailover, request); !begun) {
        if (!plan.directory.keeps_majority) {
            begun.error().detail +=
                "; a failover needs a majority of the metadata group, and this node reaches none "
                "in the other regions; if it is cut off, ask one of them with --at";
        }
        co_return std::unexpected(begun.error());
    }
    const FailoverReport done = CO_TRY(co_await await_failovers(client, plan, output.err));
    const FailoverPlan left = CO_TRY(co_await client.ask(admin::kPlanFailover, scope));
    if (!left.keyspaces.empty()) {
        co_return fail(
            Errc::kRetry,

            "keyspace {} still has its home there; see `distkv failover report` and `plan`",
            left.keyspaces.front().keyspace);
    }
    co_return show(done, print_failovers, output);
}

Task<Result<void>> failover_report(const AdminClient& client, const Output& output) {
    // A node that has just started needs a moment to find the directory's leader.
    const MonoTime due = client.world().mono_now() + 6s;
    for (; client.world().mono_now() < due; co_await client.world().sleep_for(kPollEvery)) {
        const admin::FailoverList list = CO_TRY(co_await client.ask(admin::kListFailovers));
        if (list.current) {
            co_return show(FailoverReport{list.failovers}, print_failovers, output);
        }
    }
    co_return fail(Errc::kRetry,
                   "this node reaches no majority of the metadata group, so it may not know "
                   "of a failover; ask a node of another region with --at");
}

}  // namespace

void add_failover_verbs(AdminVerbs& verbs) {
    auto& scope = verbs.family<admin::RegionScope>(
        "failover", "Move all homes out of a region",
        "A region that is up hands its homes over, and loses nothing. A silent one is replaced, "
        "and keyspaces without a standby may lose their last writes. Read the plan before you run "
        "it.",
        R"(Try:
  distkv failover plan us-east
  distkv failover run us-east
  distkv failover report)");
    const auto scoped = [&scope](Verb verb) {
        return verb.required({"region", "REGION"}, scope.region, "The region to leave")
            .option({"--keyspace", "NAME"}, scope.keyspace, "Only this one (default: all)");
    };
    scoped(
        verbs.add("plan", "Show what it would lose, and how long it takes", scope, failover_plan))
        .help("Changes nothing. Shows for each keyspace where its home would go.", {"us-east"});
    scoped(verbs.add("run", "Fail over, and wait for the end", scope, failover_run))
        .help(
            "A region that is up hands its homes over, and loses nothing. For a silent one, read "
            "`failover plan` first.",
            {"us-east", "us-east --keyspace shop"});
    verbs.add("report", "List past failovers, with their duration and loss", failover_report)
        .help(
            "It has the automatic failovers too. `orphans list` shows the writes that one has "
            "lost.",
            {""});
}

}  // namespace distkv::cli
