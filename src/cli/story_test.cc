// Checks the exact output of the command lines in testdata/*.txt. DISTKV_REWRITE=1 rewrites the
// files; review the difference.
#include <filesystem>
#include <sstream>

#include <gtest/gtest.h>

#include "base/files_test.h"
#include "cli/verb_test.h"

namespace distkv::cli {
namespace {

std::string answer_to(const std::string& line) {
    const Ran ran = run_line(line);
    std::string text = ran.out + ran.err;
    return text + "exit " + std::to_string(static_cast<int>(ran.code)) + "\n";
}

// Returns the story with fresh output below each command. Comments and commands stay.
std::string told_again(const std::string& story) {
    std::istringstream in(story);
    std::string told;
    bool in_answer = false;
    for (std::string line; std::getline(in, line);) {
        if (line.starts_with("$ distkv ")) {
            told += line + "\n" + answer_to(line.substr(9)) + "\n";
            in_answer = true;
        } else if (!in_answer || line.starts_with("# ")) {
            told += line + "\n";
        }
    }
    return told;
}

TEST(Story, CommandsPrintWhatTheyDid) {
    std::size_t stories = 0;
    for (const auto& entry : std::filesystem::directory_iterator(DISTKV_TESTDATA)) {
        if (entry.path().extension() != ".txt") {
            continue;
        }
        ++stories;
        base::expect_file_holds(entry.path(), told_again(base::file_text(entry.path())));
    }
    EXPECT_EQ(stories, 3U);
}

}  // namespace
}  // namespace distkv::cli
