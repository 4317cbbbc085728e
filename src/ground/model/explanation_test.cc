#include "model/explanation.h"

#include <gtest/gtest.h>

#include "base/bytes_test.h"

namespace distkv::model {
namespace {

using base::Bytes;

TEST(Explanation, GoldenBytesAndText) {
    Explanation explanation;
    explanation.add({StepKind::kCommitted, {2}, {7}, {3}, "no", 9, 4, 0, 1204, time::Hlc{16}});
    const Bytes golden("\1\1\6\2\7\3\2no\x09\4\xb4\x09\x10\0\0\0\0\0\0\0", 21);
    EXPECT_EQ(encode(explanation), golden);
    EXPECT_EQ(decode_explanation(golden).value(), explanation);
    EXPECT_EQ(to_string(explanation.steps().front()),
              "partition: node 2, group 7: committed entry 9 of term 4; a majority has it on disk "
              "(1.204ms)");
    base::expect_truncations_corrupt(golden, decode_explanation);
}

TEST(Explanation, HasABound) {
    Explanation explanation;
    for (std::size_t i = 0; i < 2 * Explanation::kStepsMax; ++i) {
        explanation.add(Step{});
    }
    Explanation both;
    both.add(explanation);
    both.add(explanation);
    EXPECT_EQ(both.steps().size(), Explanation::kStepsMax);
}

}  // namespace
}  // namespace distkv::model
