#include "partition/state/reigns.h"

#include <gtest/gtest.h>

namespace distkv::partition {
namespace {

Reigns after_the_founder(const std::vector<Reign>& later) {
    Reigns reigns;
    for (const Reign& reign : later) {
        reigns.add(reign);
    }
    return reigns;
}

TEST(Reigns, SayWhereTwoHistoriesPart) {
    const struct {
        const char* what;
        std::vector<Reign> branch;
        std::uint64_t newest;
        std::vector<Reign> home;
        std::uint64_t cutoff;
        bool may_join;
    } cases[] = {
        {"same reign", {{3, {10}, {}}}, 10, {{3, {10}, {}}}, 10, false},
        {"level", {}, 10, {{3, {10}, {}}}, 10, true},
        {"behind", {}, 8, {{3, {10}, {}}}, 8, false},
        {"beyond the cutoff", {}, 12, {{3, {10}, {}}}, 10, false},
        {"missed a reign without writes", {}, 10, {{3, {10}, {}}, {5, {10}, {}}}, 10, true},
        {"an orphan with the stamp of another write",
         {},
         20,
         {{3, {10}, {}}, {5, {20}, {}}},
         10,
         false},
        {"a second failover lowered the cutoff", {{3, {10}, {}}}, 20, {{5, {8}, {}}}, 8, false},
        {"its own reign wrote nothing", {{3, {10}, {}}}, 10, {{5, {10}, {}}}, 10, true},
    };
    for (const auto& each : cases) {
        const Reigns branch = after_the_founder(each.branch);
        const Reigns home = after_the_founder(each.home);
        EXPECT_EQ(branch.cutoff({each.newest}, home).word, each.cutoff) << each.what;
        EXPECT_EQ(branch.may_join({each.newest}, home), each.may_join) << each.what;
    }
}

TEST(Reigns, GoldenBytes) {
    const Reigns reigns = after_the_founder({{3, {10}, {11}}});
    base::Encoder out;
    reigns.encode(out);
    EXPECT_EQ(out.view(), Bytes("\x02\0\0\0\x03\x0a\x0b", 7));
    base::Decoder in(out.view());
    EXPECT_EQ(Reigns::decode(in).value(), reigns);
}

}  // namespace
}  // namespace distkv::partition
