#include <gtest/gtest.h>

#include "wire/crypto.h"

namespace distkv::wire {
namespace {

TEST(Digest, IsTheSha256OfThePublishedExample) {
    const Digest digest = digest_of("abc");
    EXPECT_EQ(digest[0], 0xba);
    EXPECT_EQ(digest[1], 0x78);
    EXPECT_EQ(digest[31], 0xad);
}

TEST(Digest, TellsTwoTextsApart) {
    EXPECT_TRUE(same_digest(digest_of("a secret"), digest_of("a secret")));
    EXPECT_FALSE(same_digest(digest_of("a secret"), digest_of("a secreT")));
    EXPECT_FALSE(same_digest(digest_of(""), Digest{}));
}

}  // namespace
}  // namespace distkv::wire
