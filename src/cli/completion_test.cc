#include <gtest/gtest.h>

#include "cli/verb_test.h"

namespace distkv::cli {
namespace {

// Returns the names that are offered, with a blank after each.
std::string offered(std::vector<std::string> words) {
    words.insert(words.begin(), "complete");
    std::istringstream lines(run_words(std::move(words)).out);
    std::string names;
    for (std::string line; std::getline(lines, line);) {
        names += line.substr(0, line.find('\t')) + " ";
    }
    return names;
}

TEST(Completion, OffersTheVerbsAndOptionsThatFit) {
    EXPECT_EQ(offered({"key"}), "keyspace ");
    EXPECT_EQ(offered({"keyspace", "d"}), "describe drop delete-keys ");
    EXPECT_EQ(offered({"help", "keyspace", "d"}), "describe drop delete-keys ");
    EXPECT_EQ(offered({"completions", ""}), "bash zsh fish ");
    EXPECT_EQ(offered({"keyspace", "drop", "shop", "--y"}), "--yes ");
    EXPECT_EQ(offered({"keyspace", "drop", "--yes", "--a"}), "--at ");
    EXPECT_EQ(offered({"bogus", "--y"}), "");
    EXPECT_EQ(offered({}), "");
}

TEST(Completion, OffersNothingForTheValueOfAnOption) {
    EXPECT_EQ(offered({"physics", "--cut", ""}), "");
    EXPECT_EQ(offered({"physics", "--cut", "cone", "b"}), "budget ");
}

TEST(Completion, SaysWhatEachOneDoes) {
    EXPECT_EQ(run_line("complete --vers").out, "--version\tPrint the version\n");
}

}  // namespace
}  // namespace distkv::cli
