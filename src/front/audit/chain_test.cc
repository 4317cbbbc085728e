#include "audit/chain.h"

#include <gtest/gtest.h>

#include "wire/base64.h"
#include "wire/crypto.h"

namespace distkv::audit {
namespace {

Hlc stamp(Duration since) {
    return Hlc{}.ahead_by(1000h + since);
}

Chain chain_with(std::initializer_list<Duration> writes) {
    Chain chain{{1}, {2}, {{0}, {model::kSlots}}, {3}, 3'600'000, 4};
    for (const Duration at : writes) {
        chain.add({.at = stamp(at), .key = "k"});
    }
    return chain;
}

// Like "0s:0 60s:2", without the link at the beginning of time.
std::string links_of(const Chain& chain) {
    std::string text;
    for (const Link& link : chain.links) {
        if (link.at != Hlc{}) {
            text += std::to_string((link.at.physical() - stamp(0s).physical()) / 1s) +
                    "s:" + std::to_string(link.changes) + " ";
        }
    }
    return text;
}

TEST(Chain, HasLinksAroundEachMinuteWithChanges) {
    Chain chain = chain_with({1s, 60s, 61s, 400s});
    EXPECT_EQ(links_of(chain), "0s:0 60s:2 120s:3 360s:3 400s:4 ");
    chain.pass(stamp(500s));
    chain.pass(stamp(900s));
    EXPECT_EQ(links_of(chain), "0s:0 60s:2 120s:3 360s:3 420s:4 900s:4 ");
}

TEST(Chain, GoesBackToTheLastLinkThatAFailoverHasKept) {
    Chain chain = chain_with({1s, 61s, 70s});
    chain.take_back(stamp(65s));
    chain.add({.at = stamp(61s), .key = "k"});
    EXPECT_EQ(chain, chain_with({1s, 61s}));
}

TEST(Chain, ForgetsWhatTheJournalMayHaveTrimmed) {
    Chain chain = chain_with({1s, 400s});
    chain.forget_old(stamp(59min + 30s));
    EXPECT_EQ(links_of(chain), "60s:1 360s:1 400s:2 ");
    chain.forget_old(stamp(59min + 100s));
    EXPECT_EQ(links_of(chain), "100s:1 360s:1 400s:2 ");
    chain.forget_old(stamp(5h));
    EXPECT_EQ(links_of(chain), "400s:2 400s:2 ");
}

TEST(Chain, StaysSmallAndEvenForEver) {
    Chain chain = chain_with({});
    for (int minute = 0; minute < 5000; ++minute) {
        chain.add({.at = stamp(minute * 1min + 1s)});
    }
    ASSERT_EQ(chain.links.size(), kLinksMax);
    for (std::size_t i = 1; i < kLinksMax; ++i) {
        EXPECT_LE(chain.links[i].changes - chain.links[i - 1].changes, 2 * 5000 / kLinksMax);
    }
}

TEST(Statement, OpensOnlyAsItWasSigned) {
    const Chain chain = chain_with({1s});
    const Statement good = Statement::of(chain, {1});
    EXPECT_EQ(good.open().value(), chain);
    const Statement other = Statement::of(chain_with({2s}), {2});
    for (const auto part : {&Statement::key, &Statement::chain, &Statement::signature}) {
        for (const std::string& text : {other.*part, std::string(), std::string("AAAA")}) {
            Statement bad = good;
            bad.*part = text;
            EXPECT_FALSE(bad.open());
        }
    }
    EXPECT_FALSE((Statement{{9}, good.key, good.chain, good.signature}.open()));
}

// Anchors outlive releases. This pins the chain, the encoding of a change, and the signature.
TEST(Statement, KeepsItsBytes) {
    const Statement statement = Statement::of(chain_with({1s}), {1});
    EXPECT_EQ(base::hex(wire::from_base64(statement.signature).value()),
              "f0ba8bf2eb5b0f6e64f50f6515adb0bff2b383af7330429d320b27575d8ffa76"
              "63b7a2b2cbf6f98be708f318551ca2cc0c3e7bc3c8bb1b93d7f957e0797e2e03");
}

TEST(SigningKey, OnlyAnUnbrokenLineOfKeysLeadsToAnAnchor) {
    const Chain chain{.slots = {{0}, {1}}};
    const SigningKey first{"first"};
    const SigningKey third = first.replaced_by("second", 1).replaced_by("third", 2);
    const std::string anchored = first.sign(chain).key;
    EXPECT_NE(third.sign(chain).key, anchored);
    EXPECT_TRUE(is_signed_in_line_of(third.sign(chain), anchored));
    EXPECT_FALSE(is_signed_in_line_of(first.sign(chain), third.sign(chain).key));
    const SigningKey forged{"forged", 2, third.former};
    EXPECT_FALSE(is_signed_in_line_of(forged.sign(chain), anchored));
}

}  // namespace
}  // namespace distkv::audit
