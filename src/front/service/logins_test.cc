#include "service/logins.h"

#include "service/story_test.h"

namespace distkv::service::test {
namespace {

// A node with the user "app". A test can put its cluster's time forward.
struct Entrance : MemoryCluster {
    explicit Entrance(World& its_world) : MemoryCluster(its_world), world(its_world) {}

    Hlc now() override { return MemoryCluster::now().ahead_by(skipped); }

    Task<void> set_rules(std::vector<std::string> rules) {
        const Login manager = logins.by_connection("", "host:1").value();
        EXPECT_TRUE(co_await users.set(manager, "app", std::move(rules), budget()));
    }
    Task<Result<Login>> log_in(const char* password, const char* peer = "host:1") {
        return logins.by_password({"app", password}, peer, budget());
    }
    time::Budget budget() { return time::Budget::starting(world.mono_now(), 5s); }

    World& world;
    Duration skipped{};
    Users users{world, *this};
    AuditLog audit{world};
    Logins logins{world, *this, users, audit};
};

TEST(Logins, ATokenEndsWithItsTimeAndEverythingWithItsPassword) {
    tell<Entrance>([](Entrance& it) -> Task<void> {
        co_await it.set_rules({"on", ">old"});
        const Login login = (co_await it.log_in("old")).value();
        const std::string token = it.logins.token_for(login);
        it.skipped = Logins::kTokenLasts + 1s;
        EXPECT_FALSE(it.logins.by_token(token, "host:1"));
        it.skipped = {};
        EXPECT_TRUE(it.logins.by_token(token, "host:1"));
        const KnownUsers before = it.users.known();
        co_await it.set_rules({"resetpass", ">new"});
        it.users.offer(before);  // Late news must not bring the password back.
        co_await it.world.sleep_for(1ms);
        EXPECT_FALSE(login.is_valid());
        EXPECT_FALSE(it.logins.by_token(token, "host:1"));
        EXPECT_FALSE(co_await it.log_in("old"));
    });
}

TEST(Logins, ATokenStaysEndedWhenItsUserReturns) {
    tell<Entrance>([](Entrance& it) -> Task<void> {
        const auto new_token = [&it] {
            return it.logins.token_for(it.logins.by_connection("app", "host:1").value());
        };
        co_await it.set_rules({"on"});
        std::vector<std::string> ended;
        for (const bool deletes : {false, false, true, true}) {
            ended.push_back(new_token());
            co_await it.set_rules({"on", "+get"});
            EXPECT_TRUE(it.logins.by_token(ended.back(), "host:1"));
            if (deletes) {
                const Login manager = it.logins.by_connection("", "host:1").value();
                std::vector<std::string> names{"app"};
                EXPECT_TRUE(co_await it.users.remove(manager, std::move(names), it.budget()));
            } else {
                co_await it.set_rules({"off"});
            }
            co_await it.set_rules({"on"});
            for (const std::string& token : ended) {
                EXPECT_FALSE(it.logins.by_token(token, "host:1"));
            }
        }
    });
}

// Such a request may have been sent to a node that was cut off, long after the revocation.
TEST(Logins, ARequestThatHasWaitedChangesNoUserWithAnEndedTokenOrCertificate) {
    tell<Entrance>([](Entrance& it) -> Task<void> {
        co_await it.set_rules({"on", ">secret", "+@all"});
        const Login by_password = (co_await it.log_in("secret")).value();
        const Login by_token =
            it.logins.by_token(it.logins.token_for(by_password), "host:1").value();
        const Login by_certificate =
            it.logins.by_connection("app", "host:1", {"own", "authority"}).value();
        const auto adds_user = [&it](const Login& by) {
            return it.users.set(by, "new", {"on"}, it.budget());
        };
        const auto set = [&it](ByteView name) {
            return it.change_settings({{Bytes(name), "1 changed"}}, it.budget());
        };
        EXPECT_TRUE(co_await adds_user(by_token));
        EXPECT_TRUE(co_await set(access::kKeySetting));
        EXPECT_FALSE(co_await adds_user(by_token.again()));
        EXPECT_TRUE(co_await set("access:until:revoked:another"));
        EXPECT_TRUE(co_await adds_user(by_certificate));
        EXPECT_TRUE(co_await set("access:until:revoked:authority"));
        EXPECT_FALSE(co_await adds_user(by_certificate));
        EXPECT_TRUE(co_await adds_user(by_password));
    });
}

TEST(Logins, ACertificateIsNeverTakenForTheDefaultUser) {
    tell<Entrance>([](Entrance& it) -> Task<void> {
        EXPECT_FALSE(it.logins.by_connection("app", "host:1"));
        co_await it.set_rules({"on"});
        EXPECT_EQ(it.logins.by_connection("app", "host:1").value().user().name, "app");
        co_await it.set_rules({"off"});
        EXPECT_FALSE(it.logins.by_connection("app", "host:1"));
    });
}

// If the right password were answered at once, a guesser would not have to wait for a refusal.
TEST(Logins, AWrongGuessDelaysEvenTheRightPasswordButOnlyFromItsHost) {
    tell<Entrance>([](Entrance& it) -> Task<void> {
        co_await it.set_rules({"on", ">right"});
        const MonoTime began = it.world.mono_now();
        EXPECT_FALSE(co_await it.log_in("wrong", "guesser:1"));
        EXPECT_TRUE(co_await it.log_in("right"));
        EXPECT_LT(it.world.mono_now() - began, Logins::kPause);
        EXPECT_TRUE(co_await it.log_in("right", "guesser:2"));
        EXPECT_GE(it.world.mono_now() - began, Logins::kPause);
    });
}

}  // namespace
}  // namespace distkv::service::test
