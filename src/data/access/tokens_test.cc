#include "access/tokens.h"

#include <gtest/gtest.h>

namespace distkv::access {
namespace {

using model::SessionToken;

const model::SharedSettings kKeyed{.texts = {{std::string(kKeySetting), "a key"}}};
const Signer kSigner({7}, kKeyed);

TEST(Tokens, GoldenText) {
    const Hlc seen{0x1122334455667788};
    EXPECT_EQ(to_token(kSigner, {seen}), "AYh3ZlVEMyIRAACB8X-QcVk6gD0yxZ3c74In");
    for (const SessionToken& each : {SessionToken{}, {seen, 300}, {seen, 300, Hlc{7}}}) {
        EXPECT_EQ(parse_token(kSigner, to_token(kSigner, each)).value(), each);
    }
}

TEST(Tokens, AnyChangeIsRefused) {
    const std::string token = to_token(kSigner, {Hlc{5}});
    for (std::size_t i = 0; i < token.size(); ++i) {
        std::string changed = token;
        changed[i] = changed[i] == 'x' ? 'y' : 'x';
        EXPECT_FALSE(parse_token(kSigner, changed)) << changed;
        EXPECT_FALSE(parse_token(kSigner, token.substr(0, i))) << i;
    }
    EXPECT_FALSE(parse_token(kSigner, token + "A"));
    EXPECT_FALSE(parse_token(kSigner, token + std::string(5000, 'A')));
}

TEST(Tokens, HoldOnlyForTheirKeyClusterAndPurpose) {
    const std::string token = kSigner.sign(Purpose::kLogin, "body");
    EXPECT_EQ(kSigner.verify(Purpose::kLogin, token), "body");
    EXPECT_FALSE(kSigner.verify(Purpose::kJoin, token));
    EXPECT_FALSE(Signer({8}, kKeyed).verify(Purpose::kLogin, token));
    const model::SharedSettings other{.texts = {{std::string(kKeySetting), "another key"}}};
    EXPECT_FALSE(Signer({7}, other).verify(Purpose::kLogin, token));
}

TEST(Tokens, ANodeThatHasMissedAReplacementAsksToTryAgain) {
    const auto keyed = [](const char* key) {
        return model::SharedSettings{.texts = {{Bytes(kKeySetting), key}}};
    };
    const std::string token = to_token(Signer({7}, keyed("b.2")), {});
    EXPECT_TRUE(parse_token(Signer({7}, keyed("b.2")), token));
    EXPECT_FALSE(parse_token(Signer({7}, keyed("b.2")), token + "0"));
    EXPECT_EQ(parse_token(Signer({7}, keyed("a")), token).error().code, Errc::kRetry);
    EXPECT_EQ(parse_token(Signer({7}, keyed("a.1")), token).error().code, Errc::kRetry);
    EXPECT_EQ(parse_token(Signer({7}, keyed("c.2")), token).error().code, Errc::kInvalid);
}

TEST(Tokens, AllHoldUnderTheNextKeyAndOnlySessionsUnderAFormerOne) {
    const auto keys = [](const char* key, const char* next, const char* former) {
        return model::SharedSettings{.texts = {{Bytes(kKeySetting), key},
                                               {Bytes(kNextKeySetting), next},
                                               {Bytes(kFormerKeysSetting), former}}};
    };
    const model::SharedSettings signing = keys("b", "", "");
    const model::SharedSettings before = keys("a", "b", "");
    const model::SharedSettings after = keys("d", "", "c b a ");
    const model::SharedSettings none = keys("", "", "");
    for (const Purpose purpose : {Purpose::kSession, Purpose::kLogin}) {
        const std::string token = Signer({7}, signing).sign(purpose, "body");
        EXPECT_EQ(Signer({7}, before).verify(purpose, token), "body");
        EXPECT_EQ(Signer({7}, after).verify(purpose, token).has_value(),
                  purpose == Purpose::kSession);
        EXPECT_FALSE(Signer({7}, after).verify(purpose, Signer({7}, none).sign(purpose, "body")));
    }
}

}  // namespace
}  // namespace distkv::access
