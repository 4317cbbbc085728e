#include "access/users.h"

#include <gtest/gtest.h>

#include "access/passwords.h"

namespace distkv::access {
namespace {

Result<User> made_of(ByteView line, User user = {.name = "u"}) {
    return with_rules(std::move(user), TRY(rules_in(split(line, ' '))), "salt");
}

// Returns the user's own rules, or the error.
std::string listed(ByteView line) {
    const auto user = made_of(line);
    std::string text = user ? to_setting(*user) : user.error().detail;
    std::ranges::replace(text, '\n', ' ');
    if (user) {
        EXPECT_EQ(user_from_setting("u", to_setting(*user)), *user) << line;
    }
    return text;
}

TEST(Users, RulesAreListedInOneForm) {
    const std::pair<const char*, const char*> cases[] = {
        {"", "off resetchannels -@all "},
        {"ON nopass allkeys allchannels allcommands", "on nopass ~* &* +@all "},
        {"+GET -get +@read +get", "off resetchannels -@all +@read +get "},
        {"+get +@all -keys", "off resetchannels +@all -keys "},
        {"%R~a %W~a %r~b &c", "off ~a %R~b resetchannels &c -@all "},
        {"~a %R~* %W~*", "off ~* resetchannels -@all "},
        {"keyspaces=a,b* (+get ~c keyspaces=d)",
         "off keyspaces=a,b* resetchannels -@all (keyspaces=d ~c resetchannels -@all +get) "},
        {"keyspaces=a allkeyspaces (+get) clearselectors", "off resetchannels -@all "},
        {"maxreply=1mb maxidle=5", "off maxreply=1048576 maxidle=5 resetchannels -@all "},
        {"on nopass ~* +@all maxidle=5 (+get) reset", "off resetchannels -@all "},
        {"level=STRONG", "off level=strong resetchannels -@all "},
        {"level=bounded:1.5s", "off level=bounded:1500ms resetchannels -@all "},
        {"level=bounded:1s resetlevel", "off resetchannels -@all "},
        {"(+get) keyspace=a (+set)",
         "off keyspace=a keyspaces=a resetchannels -@all (keyspaces=a resetchannels -@all +get) "
         "(keyspaces=a resetchannels -@all +set) "},
        {"keyspace=a allkeyspaces (allkeyspaces)",
         "off keyspace=a allkeyspaces resetchannels -@all (allkeyspaces resetchannels -@all) "},
        {"keyspaces=a,b keyspace=a", "off keyspace=a keyspaces=a,b resetchannels -@all "},
        {"keyspace=a keyspace=b", "off keyspace=b keyspaces=b resetchannels -@all "},
        {"keyspace=a resetkeyspace", "off keyspaces=a resetchannels -@all "},
    };
    for (const auto& [rules, expected] : cases) {
        EXPECT_EQ(listed(rules), expected) << rules;
    }
}

TEST(Users, ABadRuleIsNamedButNoPassword) {
    const std::pair<const char*, const char*> cases[] = {
        {"get", "'get': Syntax error"},
        {"%~a", "Syntax error"},
        {"%X~a", "Syntax error"},
        {"+@reed", "Unknown command or category"},
        {"~* ~a", "put resetkeys first"},
        {"&* &a", "put resetchannels first"},
        {"keyspaces=", "at least one keyspace"},
        {"keyspace=", "Name one keyspace"},
        {"keyspace=a,b", "A list goes into keyspaces="},
        {"keyspace=a resetkeyspace keyspace=b", "add keyspaces=b"},
        {"(keyspace=a)", "Syntax error"},
        {"level=strict", "strong, quorum"},
        {"level=none", "writes are not stored"},
        {"level=bounded", "as in level=bounded:500ms"},
        {"level=bounded:25h", "from 1ms to 24h"},
        {"level=strong:1s", "Only bounded"},
        {"maxreply=1", "at least 64kb"},
        {"maxidle=-1", "Give a number"},
        {"(+get", "Unmatched parenthesis"},
        {"(on)", "Syntax error"},
        {"<secret", "'<***': The password you are trying to remove"},
        {"#secret", "'#***': Give a SHA-256"},
        {"(+get >secret)", "'(+get >***': Syntax error"},
        {">1 >2 >3 >4 >secret", "at most 4 passwords"},
    };
    for (const auto& [rules, expected] : cases) {
        EXPECT_TRUE(listed(rules).contains(expected)) << listed(rules);
        EXPECT_FALSE(listed(rules).contains("secret")) << listed(rules);
    }
}

TEST(Users, PasswordsAreHashedHoweverTheyAreGiven) {
    const std::string digest = digest_of_password("two").hex;
    const User user = made_of("nopass >one #" + digest + " >two").value();
    EXPECT_FALSE(user.needs_no_password);
    ASSERT_EQ(user.passwords.size(), 2U);
    EXPECT_TRUE(is_hash_of(digest_of_password("one"), user.passwords[0]));
    EXPECT_FALSE(is_hash_of(digest_of_password("one"), user.passwords[1]));
    EXPECT_FALSE(to_setting(user).contains(digest));
    EXPECT_EQ(made_of("<two", user)->passwords, std::vector{user.passwords[0]});
    EXPECT_EQ(made_of("!" + digest, user)->passwords, std::vector{user.passwords[0]});
    EXPECT_EQ(made_of("#" + user.passwords[1])->passwords, std::vector{user.passwords[1]});
}

// A change of the parameters would lock every user out.
TEST(Users, GoldenHash) {
    EXPECT_EQ(hash_password(digest_of_password("secret"), "salt"),
              "argon2id:63479ad69a090b258277ec8fba6f9941:"
              "16ee5d33ef3f1506bfff9f4df4aac12758f62453a3b3457b125ac97f5e96b979");
}

TEST(Users, ASettingThatCannotBeReadAllowsNothing) {
    EXPECT_EQ(user_from_setting("u", "on\nnopass\n+@all\nfrom-a-later-version"), User{.name = "u"});
}

}  // namespace
}  // namespace distkv::access
