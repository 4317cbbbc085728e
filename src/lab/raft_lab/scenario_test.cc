// Checks the stories in testdata/*.txt word for word. A story has comments, lines for the lab, and
// the expected trace below `----`. DISTKV_REWRITE=1 rewrites the traces. Review the difference, and
// check that each story still shows what its title claims.
#include <filesystem>
#include <sstream>

#include <gtest/gtest.h>

#include "base/files_test.h"
#include "raft_lab/script.h"

namespace distkv::raft_lab {
namespace {

constexpr std::string_view kRule = "----";

bool acts(const std::string& line) {
    return !Lab::says_nothing(line);
}

// Lines that only set things up are not echoed in the trace.
bool is_told(const std::string& line) {
    const auto begins = [&line](std::string_view word) { return line.starts_with(word); };
    return acts(line) &&
           std::ranges::none_of(std::array{"quiet ", "set ", "cores ", "voters ", "wait "}, begins);
}

// Runs the lines and returns their trace. If there are several, the trace echoes each line.
std::string happens(Script& script, const std::vector<std::string>& lines) {
    std::string told;
    const bool many = std::ranges::count_if(lines, is_told) > 1;
    for (const std::string& line : lines) {
        told += many && is_told(line) ? "> " + line + "\n" : "";
        const auto done = script.take(line);
        for (const std::string& happened : script.lab().take_trace()) {
            told += happened + "\n";
        }
        told += done ? "" : done.error().detail + "\n";
    }
    return told;
}

// Returns the story with a fresh trace below each `----`. One lab runs the whole story.
std::string told_again(const std::string& story) {
    std::istringstream in(story);
    std::string told;
    Script script;
    std::vector<std::string> lines;
    bool in_trace = false;
    for (std::string line; std::getline(in, line);) {
        in_trace = in_trace && !line.empty();
        if (in_trace) {
            continue;
        }
        told += line + "\n";
        in_trace = line == kRule;
        if (in_trace) {
            told += happens(script, std::exchange(lines, {}));
        } else {
            lines.push_back(line);
        }
    }
    EXPECT_TRUE(std::ranges::none_of(lines, acts)) << "nothing is told about the end of\n" << story;
    return told;
}

TEST(Scenario, WhatHappensIsWhatIsTold) {
    std::size_t stories = 0;
    for (const auto& entry : std::filesystem::directory_iterator(DISTKV_TESTDATA)) {
        if (entry.path().extension() != ".txt") {
            continue;
        }
        ++stories;
        base::expect_file_holds(entry.path(), told_again(base::file_text(entry.path())));
    }
    EXPECT_GT(stories, 50U);
}

#if DISTKV_MUTANTS
// Each planted bug must change the trace of the story about its rule.
TEST(Scenario, PlantedBugsChangeTheStoryOfTheirRule) {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 9> kStories = {{
        {"raft_commits_prior_term_by_counting", "prior_term_commit"},
        {"raft_acks_unverified_suffix", "ack_covers_append"},
        {"raft_vote_not_persisted", "vote_durable"},
        {"raft_read_id_reused", "read_rounds_over_terms"},
        {"raft_durable_by_index_only", "stale_storage_answer"},
        {"raft_acks_before_sync", "ack_after_sync"},
        {"raft_membership_without_rule", "change_one_at_a_time"},
        {"raft_new_leader_ignores_ceiling", "ceiling"},
        {"raft_replay_regresses_membership", "membership_restart"},
    }};
    for (const auto& [bug, story] : kStories) {
        const base::PlantedBug planted(bug);
        const std::string text =
            base::file_text(std::filesystem::path(DISTKV_TESTDATA) / (std::string(story) + ".txt"));
        EXPECT_TRUE(text != told_again(text)) << bug << " leaves " << story << " as it is";
    }
}
#endif

}  // namespace
}  // namespace distkv::raft_lab
