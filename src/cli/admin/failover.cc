#include "cli/admin/failover.h"

#include <algorithm>
#include <map>
#include <ostream>
#include <utility>

#include "cli/admin/asker.h"
#include "cli/json_members.h"
#include "cli/text/number_text.h"
#include "cli/text/table.h"
#include "directory/region_names.h"
#include "directory/words.h"

namespace distkv::cli {

using base::Errc;
using base::Result;
using wire::Json;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kDecidedWithin = 5s;
constexpr time::Duration kMovedWithin = 60s;
constexpr time::Duration kPollEvery = 200ms;

// ---- Words

std::string span_of(const Json& object, std::string_view name) {
    return text_of(object, name).empty()
               ? "-"
               : short_text(std::chrono::milliseconds(number_of(object, name)));
}

std::string loss_of(const Json& keyspace) {
    const std::string rpo = rpo_text(keyspace);
    return rpo == "0" ? "loses nothing" : "may lose acknowledged writes (RPO: " + rpo + ")";
}

std::string what_run_does(const Json& keyspace) {
    const std::string way = text_of(keyspace, "way");
    if (way == "impossible") {
        const std::string why = printable(text_of(keyspace, "obstacle"));
        return "cannot move: " + (why.empty() ? "no other region is ready to take over" : why);
    }
    if (way == "undecided") {
        return "must wait: its home does not answer, but was heard lately";
    }
    const std::string grows = rpo_cut_off_text(keyspace);
    return (way == "planned" ? "hands over to " : "fails over to ") +
           printable(text_of(keyspace, "to")) + " in about " + span_of(keyspace, "takes_ms") +
           ", and " +
           (way == "forced"
                ? "may lose acknowledged writes (RPO: " + rpo_text(keyspace) +
                      (grows.empty() ? "" : "; if the home is only cut off, up to " + grows) + ")"
                : "loses nothing");
}

void print_plan(const Json& plan, const Output& output) {
    const std::string region = printable(text_of(plan, "region"));
    if (items_of(plan, "keyspaces").empty()) {
        output.out << "No keyspace has its home in " << region << ".\n";
    }
    for (const Json& each : items_of(plan, "keyspaces")) {
        output.out << painted(printable(text_of(each, "keyspace")), Tone::kBold, output.out_colours)
                   << "\n  With `failover run` it " << what_run_does(each) << ".\n";
        if (const auto way = text_of(each, "way");
            way != "forced" && way != "lossless" && number_of(each, "rto_ms") > 0) {
            output.out << "  If " << region << " dies now, it " << loss_of(each) << ".\n  It then "
                       << (is_yes(each, "automatic") ? "fails over by itself"
                                                     : "waits for `failover run`")
                       << "; writes stop for " << span_of(each, "rto_ms") << " or more.\n";
            if (const std::string grows = rpo_cut_off_text(each); !grows.empty()) {
                output.out << "  If " << region << " is cut off, it writes on for a while: the RPO "
                           << "grows up to " << grows << ".\n";
            }
        }
        if (is_yes(each, "lacks_standby")) {
            output.out << "  It is sync and has no third region. Without " << region
                       << " it answers only eventual reads,\n  unless it is set to "
                          "acknowledge=semi-sync.\n";
        }
    }
    if (const Json* const directory = plan.find("directory")) {
        output.out << "Without " << region << " the directory has " << number_of(*directory, "left")
                   << " of " << counted(number_of(*directory, "voters"), "voter")
                   << (is_yes(*directory, "keeps_majority")
                           ? ", and keeps its majority.\n"
                           : ". That is no majority: no failover\ncan be decided while the region "
                             "is down. Only voters that this node reaches are counted;\nif it is "
                             "cut off, ask another region with --at.\n");
    }
}

Cell lost_cell(const Json& failover) {
    const auto word = [&](std::string_view name) { return printable(text_of(failover, name)); };
    if (number_of(failover, "lossy") > 0) {
        const std::string since = word("kept_until").empty() ? "its creation" : word("kept_until");
        const bool is_all = word("cut") == "true" && !word("kept_until").empty();
        return Cell((is_all ? "all writes after " : "at most writes after ") + since, Tone::kWarn);
    }
    if (word("state") != "finished") {
        return Cell("-");
    }
    const std::string quorum = word("quorum_kept_until");
    if (word("unverified") == "true") {
        return Cell("at most writes after " + quorum +
                        ", if at the level quorum or if the standby restarted on an old disk",
                    Tone::kWarn);
    }
    return Cell(quorum.empty() ? "nothing"
                               : "nothing, unless written at the level quorum after " + quorum);
}

// Says what a planned failover waits for; empty if nothing is in its way.
std::string what_stops(const Json& failover) {
    const auto word = [&](std::string_view name) { return printable(text_of(failover, name)); };
    return word("obstacle").empty()
               ? ""
               : word("keyspace") + " stays in " + word("from") + " while " + word("obstacle") +
                     ", and moves after that; `distkv failover run " + word("from") +
                     "` chooses another region";
}

void print_report(const Json::Array& failovers, bool as_json, const Output& output) {
    if (as_json) {
        output.out << Json(Json::Object{{"failovers", failovers}}).line() << "\n";
        return;
    }
    if (failovers.empty()) {
        output.out << "No keyspace has failed over.\n";
        return;
    }
    Table table({{"decided (UTC)"},
                 {"keyspace"},
                 {"cause"},
                 {"from"},
                 {"to"},
                 {"silent", Align::kRight},
                 {"took", Align::kRight},
                 {"lost"}});
    for (const Json& each : failovers) {
        const auto word = [&each](std::string_view name) { return printable(text_of(each, name)); };
        const bool is_finished = word("state") == "finished";
        table.row({word("decided").substr(0, word("decided").find('.')), word("keyspace"),
                   word("cause"), word("from"), word("to"),
                   number_of(each, "silent_ms") == 0 ? "-" : span_of(each, "silent_ms"),
                   is_finished
                       ? span_of(each, "took_ms")
                       : word("state") + ", " + word("settled") + " of " + word("partitions"),
                   lost_cell(each)});
    }
    table.print(output.out, output.out_colours);
    for (const Json& each : failovers) {
        if (const std::string stops = what_stops(each); !stops.empty()) {
            output.out << "Keyspace " << stops << ".\n";
        }
    }
}

// ---- Conversations

Result<std::string> failover_path(const RegionQuestion& question) {
    const std::string region = directory::region_name(question.region);
    if (region.empty() || (!question.keyspace.empty() && !directory::is_name(question.keyspace))) {
        return base::fail(Errc::kInvalid,
                          "names of regions and keyspaces have 1 to 64 of a-z, 0-9 and '_-.'");
    }
    return "/v1/regions/" + region + "/failover" +
           (question.keyspace.empty() ? "" : "?keyspace=" + question.keyspace);
}

bool has_way(const Json& plan, std::string_view way) {
    return std::ranges::any_of(items_of(plan, "keyspaces"),
                               [way](const Json& each) { return text_of(each, "way") == way; });
}

// A region that has died a moment ago is neither living nor silent yet.
Task<Result<Json>> decided_plan(const Asker& asker, std::string path) {
    const auto budget = time::Budget::starting(asker.world().mono_now(), kDecidedWithin);
    for (;; co_await asker.world().sleep_for(kPollEvery)) {
        Json plan = CO_TRY(co_await asker.ask("GET", path));
        if (!has_way(plan, "undecided") || budget.spent(asker.world().mono_now())) {
            co_return plan;
        }
    }
}

// Returns, for each keyspace that can move, its failover out of the plan's region: the one under
// way, or else the latest.
Json::Array failovers_for(const Json& plan, const Json& report) {
    std::map<std::string, Json> latest;
    for (const Json& each : items_of(report, "failovers")) {
        if (text_of(each, "from") == text_of(plan, "region")) {
            Json& known = latest[text_of(each, "keyspace")];
            if (text_of(known, "state") != "under way") {
                known = each;
            }
        }
    }
    Json::Array failovers;
    for (const Json& each : items_of(plan, "keyspaces")) {
        const auto found = latest.find(text_of(each, "keyspace"));
        if (found != latest.end() && text_of(each, "way") != "impossible") {
            failovers.push_back(found->second);
        }
    }
    return failovers;
}

// Shows progress, and returns the failovers when none is under way. Fails if one is stopped.
Task<Result<Json::Array>> await_failovers(const Asker& asker, const Json& plan,
                                          std::ostream& progress) {
    const auto budget = time::Budget::starting(asker.world().mono_now(), kMovedWithin);
    for (std::uint64_t shown = 0;; co_await asker.world().sleep_for(kPollEvery)) {
        const Json report = CO_TRY(co_await asker.ask("GET", "/v1/failovers"));
        Json::Array failovers = failovers_for(plan, report);
        std::uint64_t left = 0;
        for (const Json& each : failovers) {
            if (const std::string stops = what_stops(each); !stops.empty()) {
                co_return base::fail(Errc::kRetry, "keyspace " + stops);
            }
            if (text_of(each, "state") == "under way") {
                left += number_of(each, "partitions") - number_of(each, "settled");
            }
        }
        if (left == 0) {
            co_return failovers;
        }
        if (std::exchange(shown, left) != left) {
            progress << counted(left, "partition") << " to go" << std::endl;
        }
        if (budget.spent(asker.world().mono_now())) {
            co_return base::fail(
                Errc::kRetry,
                "the failover has not ended within " + short_text(kMovedWithin) +
                    ", and goes on; if the region has died meanwhile, run this again");
        }
    }
}

Task<Result<void>> fail_over(const Asker& asker, const RegionQuestion& question,
                             const Output& output) {
    const std::string path = CO_TRY(failover_path(question));
    const Json plan = CO_TRY(co_await decided_plan(asker, path));
    std::ostream& words = question.json ? output.err : output.out;
    if (items_of(plan, "keyspaces").empty() && !question.json) {
        words << "There is no home to move out of " << printable(text_of(plan, "region")) << ".\n";
        co_return Result<void>();
    }
    for (const Json& each : items_of(plan, "keyspaces")) {
        words << "Keyspace " << printable(text_of(each, "keyspace")) << " " << what_run_does(each)
              << "." << std::endl;
    }
    const char* const consent = path.contains('?') ? "&forced=true" : "?forced=true";
    const std::string target = has_way(plan, "forced") ? path + consent : path;
    if (const Result<Json> begun = co_await asker.ask("POST", target); !begun) {
        const Json* const voters = plan.find("directory");
        const bool lacks = voters != nullptr && !is_yes(*voters, "keeps_majority");
        co_return base::fail(
            begun.error().code,
            begun.error().detail + (lacks ? "; a failover needs a majority of the directory, and "
                                            "this node reaches none in the other regions; if it is "
                                            "cut off, ask one of them with --at"
                                          : ""));
    }
    const Json::Array failovers = CO_TRY(co_await await_failovers(asker, plan, output.err));
    const Json::Array left = items_of(CO_TRY(co_await asker.ask("GET", path)), "keyspaces");
    if (!left.empty()) {
        co_return base::fail(
            Errc::kRetry, "keyspace " + text_of(left.front(), "keyspace") +
                              " still has its home there; see `distkv failover report` and `plan`");
    }
    print_report(failovers, question.json, output);
    co_return Result<void>();
}

}  // namespace

Exit run_failover_plan(const RegionQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const std::string path = CO_TRY(failover_path(question));
        const Json plan = CO_TRY(co_await decided_plan(asker, path));
        if (question.json) {
            output.out << plan.line() << "\n";
        } else {
            print_plan(plan, output);
        }
        co_return Result<void>();
    });
}

Exit run_failover_run(const RegionQuestion& question, const Output& output) {
    return converse(question.at, output,
                    [&](const Asker& asker) { return fail_over(asker, question, output); });
}

Exit run_failover_report(const RegionQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        // A node that has just started needs a moment to find the directory's leader.
        constexpr time::Duration kRejoinsWithin = std::chrono::seconds(6);
        const time::MonoTime due = asker.world().mono_now() + kRejoinsWithin;
        for (; asker.world().mono_now() < due; co_await asker.world().sleep_for(kPollEvery)) {
            const Json report = CO_TRY(co_await asker.ask("GET", "/v1/failovers"));
            if (is_yes(report, "current")) {
                print_report(items_of(report, "failovers"), question.json, output);
                co_return Result<void>();
            }
        }
        co_return base::fail(base::Errc::kRetry,
                             "this node reaches no majority of the directory, so it may not know "
                             "of a failover; ask a node of another region with --at");
    });
}

}  // namespace distkv::cli
