// What all scenarios of `distkv sim` share. These tests use `raft`, which is the fastest.
#include "cli/sim/swarm.h"

#include <unistd.h>

#include <sstream>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "base/files_test.h"
#include "cli/sim/verbs.h"
#include "cli/verb_test.h"

namespace distkv::cli {
namespace {

namespace json = boost::json;

// A file of this process alone.
std::string scratch(const std::string& name) {
    return testing::TempDir() + "distkv_" + std::to_string(::getpid()) + "_" + name;
}

TEST(Swarm, TheLastLineOfJsonIsTheSummary) {
    const Ran ran = run_line("sim raft --seeds 3 --for 60s --json");
    EXPECT_EQ(ran.code, Exit::kFine) << ran.err;
    EXPECT_EQ(std::ranges::count(ran.out, '\n'), 4);  // One for each seed, and the summary.
    const json::object last = json::parse(ran.last_line()).as_object();
    EXPECT_EQ(last.at("trace_hash").as_string().size(), 16U);
    EXPECT_EQ(last.at("violations").as_int64(), 0);
    EXPECT_GT(last.at("events").as_int64(), 1000);
    EXPECT_GT(last.at("seconds").as_double(), 0);
    EXPECT_EQ(last.at("seeds").as_int64(), 3);
    EXPECT_EQ(last.at("simulated_seconds").to_number<double>(), 180);
    EXPECT_GT(last.at("seeds_per_hour").to_number<double>(), 0);
    EXPECT_GT(last.at("operations").at("definite").as_int64(), 0);
    EXPECT_EQ(last.at("faults").as_object().size(), sim::kFaultCount);
    EXPECT_EQ(last.at("marks").as_object().size(), world::kMarkCount);
    EXPECT_TRUE(last.at("never_fired").is_array());
    EXPECT_TRUE(last.at("never_hit").is_array());
}

TEST(Swarm, TheHashListDoesNotDependOnTheJobs) {
    const std::string one = scratch("one");
    const std::string two = scratch("two");
    const std::string line = "sim raft --seeds 6 --seed 40 --for 60s --hash-list ";
    const Ran first = run_line(line + one + " --jobs 1");
    const Ran second = run_line(line + two + " --jobs 2");
    EXPECT_EQ(first.code, Exit::kFine) << first.out;
    EXPECT_EQ(base::file_text(one), base::file_text(two));
    EXPECT_EQ(std::ranges::count(base::file_text(one), '\n'), 6);
    EXPECT_TRUE(base::file_text(one).starts_with("40 ")) << base::file_text(one);
    ::unlink(one.c_str());
    ::unlink(two.c_str());
}

TEST(Swarm, PeopleGetTablesAndAVerdict) {
    const Ran ran = run_line("sim raft --seed 1 --for 1m");
    EXPECT_EQ(ran.code, Exit::kFine);
    for (const char* text :
         {"net.loss", "rare path", "operations", "seeds per hour", "trace hash", "no violation"}) {
        EXPECT_NE(ran.out.find(text), std::string::npos) << text;
    }
    EXPECT_EQ(ran.out.find('\x1b'), std::string::npos) << "colours are for terminals";
    std::istringstream err(ran.err);
    for (std::string line; std::getline(err, line);) {
        EXPECT_TRUE(line.starts_with("seeds ")) << line;  // Only progress, on a slow machine.
    }
}

TEST(Swarm, CalmRunsHaveNoFaults) {
    const Ran ran = run_line("sim raft --for 60s --calm --strict --json");
    EXPECT_EQ(ran.code, Exit::kFine) << ran.out;
    const json::object last = json::parse(ran.last_line()).as_object();
    for (const auto& [name, count] : last.at("faults").as_object()) {
        EXPECT_EQ(count.as_int64(), 0) << name;
    }
}

TEST(Swarm, StrictWantsEveryFaultToFire) {
    const Ran ran = run_line("sim raft --seed 1 --for 60s --strict");
    EXPECT_EQ(ran.code, Exit::kRefused);
    EXPECT_NE(ran.out.find("never fired; more seeds"), std::string::npos);
    EXPECT_NE(ran.out.find("too little was shown"), std::string::npos);
}

SwarmSummary summary_of(const SimRaft& options, const Scenario& scenario,
                        std::vector<std::string> violations) {
    SwarmSummary summary{.options = options, .scenario = scenario, .swarm = {}, .wall = 1s};
    sim::RunReport run;
    run.seed = 42;
    run.length = options.length;
    run.operations.definite = 10;
    run.faults.fill(1);
    run.violations = std::move(violations);
    summary.swarm.add(run);
    return summary;
}

TEST(SimReport, AViolationNamesTheCommandThatRepeatsIt) {
    SimRaft options{};
    options.voters = 5;
    options.length = 90min;
    options.members_stay = true;
    options.calm = true;
    std::vector<std::string> many(12, "two leaders in term 7");
    const Scenario scenario = raft_scenario(options);
    std::ostringstream out;
    std::ostringstream err;
    EXPECT_EQ(print_summary(summary_of(options, scenario, many), {.out = out, .err = err}),
              Exit::kRefused);
    EXPECT_NE(
        out.str().find("distkv sim raft --voters 5 --members-stay --seed 42 --for 90m --calm"),
        std::string::npos)
        << out.str();
    EXPECT_NE(out.str().find("two leaders in term 7"), std::string::npos);
    EXPECT_NE(out.str().find("and 2 more"), std::string::npos);
    EXPECT_NE(out.str().find("12 violations"), std::string::npos);
}

TEST(SimReport, JsonCountsViolationsAndExitsWithOne) {
    SimRaft options{};
    const Scenario scenario = raft_scenario(options);
    std::ostringstream out;
    std::ostringstream err;
    EXPECT_EQ(
        print_summary_json(summary_of(options, scenario, {"x", "y"}), {.out = out, .err = err}),
        Exit::kRefused);
    const json::object last = json::parse(out.str()).as_object();
    EXPECT_EQ(last.at("violations").as_int64(), 2);
    EXPECT_EQ(last.at("replay").as_array().size(), 1U);
}

TEST(SimReport, StrictCountsDefiniteOperations) {
    SimRaft options{};
    options.strict = true;
    const Scenario scenario = raft_scenario(options);
    SwarmSummary summary = summary_of(options, scenario, {});
    EXPECT_TRUE(shortcomings(summary).empty());
    sim::RunReport run;
    run.operations.unknown = 11;
    summary.swarm.add(run);
    ASSERT_EQ(shortcomings(summary).size(), 1U);
    EXPECT_NE(shortcomings(summary)[0].find("only 10 of 21 operations"), std::string::npos);
}

}  // namespace
}  // namespace distkv::cli
