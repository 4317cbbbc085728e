#include "model/session_token.h"

#include <gtest/gtest.h>

namespace distkv::model {
namespace {

using base::ClusterId;
using time::Hlc;

constexpr ClusterId kCluster{7};

std::string refusal(std::string_view text, ClusterId cluster = kCluster) {
    const auto seen = parse_token(cluster, text);
    return seen ? "" : seen.error().detail;
}

TEST(SessionToken, GoldenText) {
    const Hlc seen{0x1122334455667788};
    EXPECT_EQ(to_token(kCluster, {seen}), "AY63cXYBAACId2ZVRDMiEeVIplw");
    EXPECT_EQ(parse_token(kCluster, to_token(kCluster, {seen, 300})).value(),
              (SessionToken{seen, 300}));
    const SessionToken after_quorum{seen, 300, Hlc{7}};
    EXPECT_EQ(parse_token(kCluster, to_token(kCluster, after_quorum)).value(), after_quorum);
    EXPECT_EQ(parse_token(kCluster, to_token(kCluster, {})).value(), SessionToken{});
}

// A later program may write a token with several sources. This has regions 3 and 300, with epochs 1
// and 2.
TEST(SessionToken, TheGreatestOfSeveralSourcesCounts) {
    EXPECT_EQ(parse_token(kCluster, "AY63cXYCAwEJAAAAAAAAAKwCAgUAAAAAAAAA-kxyhg").value(),
              (SessionToken{{9}, 1}));
}

TEST(SessionToken, SaysWhatIsWrong) {
    const std::string token = to_token(kCluster, {Hlc{5}});
    EXPECT_TRUE(refusal(token, ClusterId{8}).contains("another cluster"));
    for (const std::string_view wrong : {"", "hello", "eyJhbGciOiJIUzI1NiJ9", "AQ==", "A", "B"}) {
        EXPECT_TRUE(refusal(wrong).contains("invalid session token")) << wrong;
    }
    for (std::size_t i = 2; i < token.size(); ++i) {
        std::string changed = token;
        changed[i] = changed[i] == 'x' ? 'y' : 'x';
        EXPECT_TRUE(refusal(changed).contains("corrupt")) << changed;
        EXPECT_TRUE(refusal(token.substr(0, i)).contains("corrupt")) << i;
    }
    EXPECT_TRUE(refusal(token + "A").contains("corrupt"));
    EXPECT_TRUE(refusal(token + std::string(5000, 'A')).contains("corrupt"));
}

}  // namespace
}  // namespace distkv::model
