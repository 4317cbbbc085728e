#include "model/op.h"

#include <gtest/gtest.h>

namespace distkv::model {
namespace {

TEST(Op, WhatWritesAndWhatItIsCalled) {
    const std::vector<std::pair<Action, std::string_view>> reads{{Get{}, "get"},
                                                                 {GetLength{}, "get_length"},
                                                                 {GetRange{}, "get_range"},
                                                                 {Look{}, "look"},
                                                                 {GetTimeLeft{}, "get_time_left"}};
    const std::vector<std::pair<Action, std::string_view>> writers{
        {Set{}, "set"},
        {Append{}, "append"},
        {SetRange{}, "set_range"},
        {Increment{}, "increment"},
        {IncrementReal{}, "increment_real"},
        {GetAndRemove{}, "get_and_remove"},
        {GetAndExpire{}, "get_and_expire"},
        {Remove{}, "remove"},
        {Expire{}, "expire"},
        {Reap{}, "reap"},
        {Call{.writes = true}, "call"}};
    ASSERT_EQ(reads.size() + writers.size(), std::variant_size_v<Action>);
    for (const auto& [action, name] : reads) {
        EXPECT_FALSE(writes(action)) << name;
        EXPECT_EQ(name_of(action), name);
    }
    for (const auto& [action, name] : writers) {
        EXPECT_TRUE(writes(action)) << name;
        EXPECT_EQ(name_of(action), name);
    }
}

TEST(CallWords, OwnTheirBytes) {
    std::vector<Bytes> said{"HSET", "", Bytes(5000, '\0'), "v"};
    const CallWords words = CallWords::of(said);
    const std::vector<Bytes> before = std::exchange(said, {"other"});
    EXPECT_TRUE(std::ranges::equal(words, before));
    EXPECT_NE(words, CallWords::of(said));
}

TEST(CallWords, ACopySharesThemAndOutlivesTheOriginal) {
    std::optional<CallWords> original(CallWords{"GET", "key"});
    const CallWords copy = *original;
    EXPECT_EQ(copy[1].data(), (*original)[1].data());
    original.reset();
    EXPECT_EQ(copy, (CallWords{"GET", "key"}));
}

TEST(CallWords, MayBeNone) {
    EXPECT_TRUE(CallWords().empty());
    EXPECT_EQ(CallWords::of(std::vector<Bytes>()), CallWords());
}

}  // namespace
}  // namespace distkv::model
