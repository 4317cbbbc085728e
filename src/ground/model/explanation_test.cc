#include "model/explanation.h"

#include <gtest/gtest.h>

namespace distkv::model {
namespace {

using base::Bytes;

TEST(Explanation, GoldenBytesAndText) {
    Explanation explanation;
    explanation.add({.layer = "log", .what = "synced", .took_us = 1204, .at = time::Hlc{16}});
    const Bytes golden("\x01\x01\x03log\x06synced\xb4\x09\x10\0\0\0\0\0\0\0", 23);
    EXPECT_EQ(encode(explanation), golden);
    EXPECT_EQ(decode_explanation(golden).value(), explanation);
    EXPECT_EQ(to_string(explanation.steps().front()), "log: synced (1.204ms)");
    for (std::size_t size = 0; size < golden.size(); ++size) {
        EXPECT_FALSE(decode_explanation(base::ByteView(golden).substr(0, size)).has_value());
    }
}

TEST(Explanation, HasABound) {
    Explanation explanation;
    for (std::size_t i = 0; i < 2 * Explanation::kStepsMax; ++i) {
        explanation.add({.layer = "a", .what = "b"});
    }
    Explanation both;
    both.add(explanation);
    both.add(explanation);
    EXPECT_EQ(both.steps().size(), Explanation::kStepsMax);
}

}  // namespace
}  // namespace distkv::model
