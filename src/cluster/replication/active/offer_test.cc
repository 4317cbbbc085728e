#include <gtest/gtest.h>

#include "replication/active/exchange.h"
#include "replication/anti_entropy.h"

namespace distkv::replication {
namespace {

using namespace std::string_literals;

// A status has its own format. These tests pin where it stands.
Bytes bytes_of_status(const partition::PeerStatus& status) {
    base::Encoder out;
    status.encode(out);
    return std::move(out).take();
}

// Nodes of one cluster may run different programs: never change these expectations.
TEST(Offer, GoldenBytes) {
    const partition::PeerStatus status{.policy_version = 3, .is_whole = true};
    const std::vector<Offer> offers{{{{2}, 7}, {9}, status, {"x", "yz"}}};
    EXPECT_EQ(encode(offers), "\1\1\2\7\x09" + bytes_of_status(status) + "\2\1x\2yz");
    EXPECT_EQ(decode_offers(encode(offers)).value(), offers);

    const std::vector<OfferReply> replies{{.status = status, .is_taken = true},
                                          {.status = {}, .is_outdated = true}};
    EXPECT_EQ(encode(replies), "\1\2\1" + bytes_of_status(status) + "\1\0\2"s);
    EXPECT_EQ(decode_offer_replies(encode(replies)).value(), replies);
}

TEST(DifferencePiece, GoldenBytes) {
    DifferencePiece sent{
        {{2}, 7}, {9}, {.attempt = 300, .number = 4, .cells = "xy", .is_last = true}};
    sent.piece.since.raise({{5}, {{1}, 2}});
    sent.piece.until.raise({{6}, {{1}, 2}});
    sent.piece.causes.raise({3}, {8});
    EXPECT_EQ(encode(sent),
              "\1\2\7\x09\xac\2\4"
              "\1\1\2\5\0\0\0\0\0\0\0"
              "\1\1\2\6\0\0\0\0\0\0\0\1"
              "\1\3\1\x08\0\0\0\0\0\0\0\2xy"s);
    EXPECT_EQ(decode_difference_piece(encode(sent)).value(), sent);
}

TEST(Inquiry, GoldenBytes) {
    const Inquiry inquiry{.kind = Inquiry::Kind::kLog,
                          .group = {9},
                          .epoch = 2,
                          .policy_version = 4,
                          .at = {5},
                          .slot = {300},
                          .key = "k"};
    EXPECT_EQ(encode(inquiry), "\1\3\x09\2\4\5\0\0\0\0\0\0\0\xac\2\1k"s);
    EXPECT_EQ(decode_inquiry(encode(inquiry)).value(), inquiry);
    EXPECT_EQ(decode_named_sums("\1\xac\2\1k\7\0\0\0\0\0\0\0"s).value(),
              (NamedSums{{{{300}, "k"}, 7}}));
}

}  // namespace
}  // namespace distkv::replication
