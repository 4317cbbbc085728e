#include <fstream>
#include <sstream>

#include <gtest/gtest.h>

#include "cli/advise/figures.h"
#include "cli/advise/lint.h"
#include "cli/verb_test.h"
#include "metrics/metrics_text.h"

namespace distkv::cli::advise {
namespace {

// The planet of `distkv dev`.
admin::RegionList dev_planet() {
    admin::RegionList planet = survey({}, {})->planet;
    for (admin::RegionInfo& each : planet.regions) {
        each.nodes = 1;
    }
    planet.round_trips = {{"us-east", "eu-west", 80, {}},
                          {"us-east", "asia-pac", 145, {}},
                          {"eu-west", "asia-pac", 212, {}}};
    return planet;
}

Plan plan_for(const std::string& kind, const Places& places = {}, std::string history = "") {
    const Plan plan = *survey(places, dev_planet());
    return with_keyspace(plan, classify(*needs_of(kind, {}), plan.planet.regions.size()),
                         {.name = kind, .history = std::move(history), .nodes = 3});
}

double estimate_of(const Figures& figures, const std::string& name) {
    const auto found = std::ranges::find(figures, name, &Figure::name);
    return found == figures.end() ? -1 : found->estimate;
}

TEST(Advise, PropertiesDecideAndKindsOnlyPresetThem) {
    struct Case {
        const char* name;
        Needs stated;
        std::size_t regions;
        const char* says;
    };
    for (const Case& c : std::vector<Case>{
             {"balances", {}, 3, "strong global sync"},
             {"balances", {}, 8, "strong primary sync"},
             {"balances", {.loss = "rare"}, 2, "strong primary semi-sync"},
             {"chat", {}, 3, "causal primary semi-sync"},
             {"chat", {.loss = "seconds"}, 3, "causal active async"},
             {"logins", {}, 3, "session primary async"},
             {"likes", {}, 3, "eventual active async"},
             {"likes", {.loss = "all"}, 1, "eventual primary async"},
             {"scores", {"any", "merge", "seconds", "serve"}, 3, "eventual active async"},
             {"scores", {"latest", "merge", "seconds", "wait"}, 3, "strong primary async"},
             {"invoices", {"latest", "forbid", "", "wait"}, 3, "--loss: Which"},
             {"balances", {}, 2, "--loss never needs 3 regions"},
             {"likes", {}, 1, "--loss seconds needs 2 regions"},
             {"likes", {.freshness = "latest"}, 3, "C, A and P"},
             {"likes", {.conflicts = "forbid"}, 3, "BCOUNTER"},
             {"chat", {.cut_off = "serve"}, 3, "the only copy"},
         }) {
        const Choice choice = classify(*needs_of(c.name, c.stated), c.regions);
        ASSERT_EQ(choice.open.size(), choice.level.empty() ? 1 : 0) << c.says;
        const std::string said =
            choice.level.empty()
                ? choice.open.front()
                : fmt::format("{} {} {}", choice.level, choice.mode, choice.acknowledge);
        EXPECT_TRUE(said.contains(c.says)) << c.name << ": " << said;
    }
}

TEST(Advise, TheHomeAndItsStandbyMakeTheMeanWriteFastest) {
    EXPECT_EQ(plan_for("chat").command,
              "distkv keyspace create chat regions=us-east,eu-west,asia-pac mode=primary "
              "level=causal acknowledge=semi-sync standby=eu-west");
    // Ireland is nearer to Tokyo on the map, and Virginia by cable.
    EXPECT_EQ(plan_for("chat", {.users = "osaka=9,london"}, "24h").command,
              "distkv keyspace create chat regions=asia-pac,us-east,eu-west mode=primary "
              "level=causal acknowledge=semi-sync standby=us-east history=24h");
}

TEST(Advise, EachFigureFollowsItsFormula) {
    constexpr double kYear = 31'536'000;
    constexpr double kGiB = 1U << 30U;
    struct Case {
        const char* kind;
        Figures (*figures)(const Plan&, const Inputs&, const Measured&);
        const char* name;
        double estimate;
    };
    for (const Case& c : std::vector<Case>{
             {"balances", pacelc_figures, "read from asia-pac", 145},
             {"balances", pacelc_figures, "write from asia-pac", 145 + 80},
             {"balances", pacelc_figures, "mean write", 80 + ((80 + 145) / 3.0)},
             {"chat", pacelc_figures, "read from asia-pac", 0},
             {"chat", pacelc_figures, "staleness in asia-pac", 72.5},
             {"logins", pacelc_figures, "write from eu-west", 80},
             {"likes", pacelc_figures, "mean write", 0},
             {"likes", pacelc_figures, "staleness in asia-pac", 106},
             {"balances", pacelc_figures, "availability of reads", 100 * (1 - 16 / kYear - 3e-6)},
             {"chat", pacelc_figures, "availability of reads", 100 * (1 - 1e-9)},
             {"chat", pacelc_figures, "availability of writes", 100 * (1 - 32 / kYear - 3e-6)},
             {"logins", pacelc_figures, "availability of writes", 100 * (1 - 3600 / kYear - 3e-6)},
             {"likes", pacelc_figures, "availability of writes", 100 * (1 - 1e-9)},
             {"balances", storage_figures, "all replicas", 3 * 1000 * 100},
             {"chat", storage_figures, "all replicas", 9 * 1000 * 100},
             {"chat", cost_figures, "nodes", 9 * 140},
             {"chat", cost_figures, "writes to the other regions", 2e4 * 2'592'000 / kGiB * 0.02},
             {"chat", cost_figures, "reads from afar at the home", 0},
             {"likes", cost_figures, "writes from afar to the home", 0},
             {"balances", cost_figures, "reads from afar at the home",
              1e5 * 2 / 3 * 2'592'000 / kGiB * 0.02},
         }) {
        const Inputs inputs{.keys = 1000, .size = 100};
        EXPECT_NEAR(estimate_of(c.figures(plan_for(c.kind), inputs, {}), c.name), c.estimate, 1e-9)
            << c.kind << ", " << c.name;
    }
    EXPECT_EQ(estimate_of(storage_figures(plan_for("chat", {}, "1h"), {}, {}), "history"),
              100 * 3600 * 1000);
    EXPECT_EQ(pacelc_class(plan_for("balances").keyspace),
              "Reads are PC/EC, and writes are PC/EC.");
    EXPECT_EQ(pacelc_class(plan_for("likes").keyspace), "Reads are PA/EL, and writes are PA/EL.");
}

TEST(Advise, WithoutAClusterItExpectsTheRoundTripsOfPhysics) {
    const Plan plan = *survey({.users = "london,sydney", .route_factor = 2.5}, {});
    const std::string ms = wire::Json(*plan.planet.round_trips.at(0).ms).line();
    EXPECT_TRUE(run_line("physics london sydney --json").out.contains("\"rtt_p50_ms\":" + ms))
        << ms;
}

TEST(Advise, TheMatrixIsThatOfThePageAboutAvailability) {
    std::stringstream page;
    page << std::ifstream("docs/operate/availability.md").rdbuf();
    for (const auto& [title, mode, acknowledge] :
         std::vector<std::array<std::string, 3>>{{"Semi-sync and sync", "primary", "semi-sync"},
                                                 {"Semi-sync and sync", "primary", "sync"},
                                                 {"Async", "primary", "async"},
                                                 {"Global", "global", "sync"}}) {
        const Plan plan =
            with_keyspace(*survey({}, dev_planet()), {"strong", mode, acknowledge, {}, {}}, {});
        const Matrix matrix = *matrix_for(plan.keyspace, plan.planet);
        std::string section = "## " + title + "\n| fault | client in |";
        std::string rule = "\n|---|---|";
        for (const std::string& request : matrix.requests) {
            section += " " + request + " |";
            rule += "---|";
        }
        section += rule;
        for (const MatrixRow& row : matrix.rows) {
            section += "\n| " + row.fault + " | " + row.client + " |";
            for (const std::string& answer : row.answers) {
                section += " " + answer + " |";
            }
        }
        EXPECT_TRUE(page.str().contains(section + "\n\n")) << "the advisor says:\n" << section;
    }
}

// What a node prints after that many reads of 1 ms, and of 150 ms.
std::string metrics_after(std::pair<std::uint64_t, std::uint64_t> fast_and_slow) {
    metrics::Histogram reads;
    reads.record(1ms, fast_and_slow.first);
    reads.record(150ms, fast_and_slow.second);
    metrics::MetricsText text;
    text.family("distkv_request_seconds", metrics::Kind::kHistogram, "Latency.");
    text.sample({{"protocol", "resp"}, {"kind", "read"}}, reads);
    return std::move(text).take();
}

TEST(Advise, LintNeedsTheSettingAndTheTraffic) {
    struct Case {
        const char* why;
        std::vector<std::string> settings = {};
        const char* region = "asia-pac";  // Of the node whose clients read.
        std::uint64_t slow = 500;         // Of 500 reads.
        const char* read = "inventory";
        std::vector<std::string> need_strong = {};
        const char* cure = "";
    };
    for (const Case& c : std::vector<Case>{
             {.why = "far strong reads", .cure = "level=session"},
             {.why = "quorum too", .settings = {"level=quorum"}, .cure = "level=session"},
             {.why = "requests ask for strong", .settings = {"level=session"}},
             {.why = "requests ask for less", .slow = 0},
             {.why = "most of them do", .slow = 40},
             {.why = "the clients are at home", .region = "us-east"},
             {.why = "another keyspace is read", .read = "other"},
             {.why = "on purpose", .need_strong = {"inventory"}},
             {.why = "ap", .settings = {"on_partition=ap"}, .slow = 0, .cure = "on_partition=cp"},
             {.why = "ap, not strong", .settings = {"on_partition=ap", "level=session"}},
             {.why = "async waits", .settings = {"acknowledge=async"}, .slow = 0},
             {.why = "async does not wait",
              .settings = {"acknowledge=async", "failover=always"},
              .slow = 0,
              .cure = "acknowledge=semi-sync"},
         }) {
        admin::KeyspaceInfo keyspace = plan_for("inventory").keyspace;
        for (const std::string& word : c.settings) {
            keyspace.policy.values.erase(word.substr(0, word.find('=')));
            ASSERT_TRUE(keyspace.policy.take(word, true));
        }
        const Watch watch{
            .keyspaces = {keyspace},
            .planet = dev_planet(),
            .hot = {.partitions = {{.keyspace = c.read, .reads_per_s = 100, .via = {{3}}}}},
            .nodes = {{{3},
                       c.region,
                       metrics_after({0, 900}),
                       metrics_after({500 - c.slow, 900 + c.slow})}},
            .seconds = 5};
        std::string commands;
        for (const Finding& each : lint(watch, c.need_strong)) {
            commands += each.command;
        }
        EXPECT_EQ(commands,
                  *c.cure == 0 ? "" : std::string("distkv keyspace set inventory ") + c.cure)
            << c.why;
    }
}

TEST(Advise, MistakesNameWhatWouldBeRight) {
    for (const auto& [line, says] : std::vector<std::pair<std::string, std::string>>{
             {"classify", "name the data"},
             {"classify balance", "did you mean 'balances'?"},
             {"classify chat --loss nevr", "unknown --loss value 'nevr'; did you mean 'never'?"},
             {"classify chat --users londn", "did you mean 'london'?"},
             {"classify chat --users london=x", "'x' is not a number from 1"},
             {"classify chat --regions tokyo,asia-pac", "given twice"},
             {"pacelc chat --uptime 101", "--uptime: '101' is not a number from 90 to 100"},
             {"pacelc chat --probe", "name it with --keyspace"},
             {"cost chat --keyspace default", "do not describe the data too"},
             {"storage chat --history 3", "not a duration"},
         }) {
        const Ran ran = run_line("advise " + line + " --offline");
        EXPECT_NE(ran.code, Exit::kFine) << line;
        EXPECT_TRUE(ran.err.contains(says)) << line << '\n' << ran.err;
    }
}

}  // namespace
}  // namespace distkv::cli::advise
