#include "model/explanation.h"

#include <gtest/gtest.h>

#include "base/bytes_test.h"

namespace distkv::model {
namespace {

// "0:10-30 1:12-20": the depth and the span of each step.
std::string shape_of(const Explanation& explanation) {
    std::string shape;
    for (const Step& step : explanation.steps) {
        shape += fmt::format("{}{}:{}-{}", shape.empty() ? "" : " ", step.depth, step.span.from_us,
                             step.span.until_us);
    }
    return shape;
}

Explanation attempt_of(Span whole, Span within) {
    Explanation part;
    part.add(Step{.kind = StepKind::kCommitted, .span = within});
    part.enclose(0, {.span = whole});
    return part;
}

TEST(Explanation, GoldenBytes) {
    const Explanation explanation{{"SET", true, {5}, Level::kBounded, WriteLevel::kQuorum},
                                  {{StepKind::kCommitted,
                                    {2},
                                    {7},
                                    {10, 20},
                                    1,
                                    Hlc{16},
                                    Error{Errc::kRetry, "no"},
                                    9,
                                    6,
                                    {3},
                                    Choice::kNearest,
                                    4}}};
    const Bytes golden(
        "\3\3SET\1\5\2\1\1\x0a\2\7\x0a\x14\1\x10\0\0\0\0\0\0\0\1\3\2no\x09\6\3\2\1\4", 35);
    EXPECT_EQ(encode(explanation), golden);
    EXPECT_EQ(decode_explanation(golden).value(), explanation);
    base::expect_truncations_corrupt(golden, decode_explanation);
}

TEST(Explanation, TheStepsOfAnotherNodeLieInTheMiddleOfTheCall) {
    Explanation here;
    here.add_remote(attempt_of({5000, 5020}, {5005, 5015}), {100, 200});
    EXPECT_EQ(shape_of(here), "0:140-160 1:145-155");
}

TEST(Explanation, OfPartsThatRunSideBySideTheLastStays) {
    Explanation all;
    all.add_part(attempt_of({0, 10}, {1, 2}));
    Explanation retried;
    retried.add(Step{.span = {10, 11}, .error = Error{Errc::kRedirect, ""}});
    retried.add(attempt_of({11, 20}, {11, 12}));
    all.add_part(retried);
    all.add_part(attempt_of({11, 25}, {13, 14}));
    all.add_part(attempt_of({10, 30}, {15, 16}));
    EXPECT_EQ(shape_of(all), "0:0-10 1:1-2 0:10-30 1:15-16");
    EXPECT_EQ(all.steps[2].count, 2);
}

TEST(Explanation, HasABoundAndKeepsTheParent) {
    Explanation explanation;
    for (std::size_t i = 0; i < 2 * Explanation::kStepsMax; ++i) {
        explanation.add(Step{.kind = StepKind::kYielded});
    }
    explanation.enclose(0, {.kind = StepKind::kServed});
    EXPECT_EQ(explanation.steps.size(), Explanation::kStepsMax);
    EXPECT_EQ(explanation.steps.front().kind, StepKind::kServed);
}

}  // namespace
}  // namespace distkv::model
