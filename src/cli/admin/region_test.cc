// Tests `distkv region` and `distkv keyspace` against a running planet.
#include <gtest/gtest.h>

#include "cli/dev/plan.h"
#include "cli/servers_test.h"
#include "cli/verb_test.h"
#include "wire/json.h"

namespace distkv::cli {
namespace {

class ServerPlanet {
public:
    ServerPlanet() {
        EXPECT_NE(::mkdtemp(directory_.data()), nullptr);
        Dev ports{.nodes_per_region = 1, .resp = 22'100, .http = 22'150};
        while (!check_ports(ports) && ports.resp < 50'000) {
            ports.resp += 200;
            ports.http += 200;
        }
        at_ = " --at 127.0.0.1:" + std::to_string(ports.http);
        auto started =
            os::Child::start({DISTKV_PROGRAM, "dev", "--resp", std::to_string(ports.resp), "--http",
                              std::to_string(ports.http), "--data", directory_});
        EXPECT_TRUE(started.has_value()) << started.error().detail;
        process_.emplace(std::move(*started));
    }
    ~ServerPlanet() {
        process_.reset();
        std::filesystem::remove_all(directory_);
    }
    ServerPlanet(const ServerPlanet&) = delete;
    ServerPlanet& operator=(const ServerPlanet&) = delete;

    [[nodiscard]] bool becomes_ready() {
        auto line = process_->hear(60s);
        while (line && !line->starts_with("Control-C")) {
            line = process_->hear(60s);
        }
        return line.has_value();
    }

    [[nodiscard]] Ran run(const std::string& line) const { return run_line(line + at_); }

    // Repeats the command until its output contains `words`, for half a minute at most.
    void says(const std::string& line, std::string_view words) const {
        Ran ran{};
        const MonoTime end = os::mono_now() + 30s;
        while (os::mono_now() < end && !(ran.out + ran.err).contains(words)) {
            ran = run(line);
        }
        EXPECT_TRUE((ran.out + ran.err).contains(words)) << line << '\n' << ran.out << ran.err;
    }

    // Returns the maximal age of asia-pac's copy of `default`.
    [[nodiscard]] double age_ms() const {
        const auto told = wire::parse_json(run("region status --json").out);
        const wire::Json& far =
            told->find("keyspaces")->items()->at(0).find("regions")->items()->at(1);
        EXPECT_EQ(*far.find("region")->text(), "asia-pac");
        return std::strtod(far.find("age_ms")->line().c_str(), nullptr);  // Null: 0.
    }

private:
    std::string directory_ = testing::TempDir() + "distkv_region_XXXXXX";
    std::string at_;
    std::optional<os::Child> process_;
};

TEST(Operators, SeeRegionsAndSendThemNothingForAWhile) {
    ServerPlanet planet;
    ASSERT_TRUE(planet.becomes_ready());
    planet.says("region status", "Dublin, Ireland");
    planet.says("region status --json", R"("region":"asia-pac","state":"following","age_ms":)");
    planet.says("cluster status", "active  asia-pac");
    planet.says("cluster status", "default   us-east, eu-west, asia-pac           1");
    planet.says("region pause tokyo", "is paused; ");
    planet.says("region pause ASIA-PAC", "was already paused");
    planet.says("region status --json", R"("region":"asia-pac","state":"paused")");
    // Other regions must not pass on what the home does not send.
    double age_ms = 0;
    for (int looks = 0; looks < 300 && age_ms < 5000; ++looks) {
        age_ms = planet.age_ms();
    }
    EXPECT_GE(age_ms, 5000) << "it became newer while it was paused";
    planet.says("region resume asia-pac --keyspace default", "is resumed; ");
    planet.says("region status --json", R"("region":"asia-pac","state":"following")");
    planet.says("region pause us-east", "no keyspace has its home elsewhere and a copy there");
    planet.says("region pause eu-wets", "did you mean 'eu-west'?");
    planet.says("region add mars", "place: the location of 'mars' is unknown");
    planet.says("region add mars --place 91,0", "place: 91,0 is not a valid place");
    planet.says("region add mars --place 1.5,2.5", "is known");
    planet.says("region status --json", R"("name":"mars","place":null,"latitude":1.5)");
    planet.says("region status", "1.5,2.5");
    planet.says("region add frankfurt --place 3.5,4.5", "is known");
    planet.says("region status", "3.5,4.5");

    planet.says("keyspace create shop regions=ireland,us-east partitions=2", "shop is created");
    planet.says("keyspace describe shop", "home         eu-west");
    planet.says("keyspace describe shop", "regions      eu-west, us-east");
    planet.says("keyspace describe shop", "state        in service");
    planet.says("keyspace describe shop", "new regions  get no copy");
    planet.says("orphans list --keyspace shop", "No orphans are listed");
    planet.says("orphans show 12", "no orphan has that id");
    planet.says("orphans resolve --keyspace shop --rule most", "must be discard, newest");
    planet.says("orphans resolve --keyspace shop --json", R"({"applied":0,"discarded":0,)");
    planet.says("txn list --keyspace shop", "No transaction is under way");
    planet.says("txn show 1-1-1", "no transaction under way has that attempt");
    planet.says("keyspace list", "shop");
    planet.says("keyspace set shop history=24h", "has history 24h now");
    planet.says("keyspace set shop orphans=oldest", "must be review, newest, first-write, sum,");
    planet.says("keyspace set shop standby=tokyo", "must be one of the keyspace's regions");
    planet.says("keyspace set shop acknowledge=sync", "acknowledge sync");
    planet.says("keyspace set shop regions=ireland", "needs at least two regions");
    planet.says("keyspace set shop acknowledge=async", "acknowledged writes if its home died");
    planet.says("keyspace set shop failover=manual", "; add --yes to confirm");
    planet.says("keyspace set shop failover=manual --yes", "This lowers the protection: ");
    planet.says("keyspace describe shop", "standbys     us-east");
    planet.says("failover plan ireland", "hands over to us-east");
    planet.says("failover run eu-wets", "did you mean 'eu-west'?");
    planet.says("keyspace create shop", "already exists");
    planet.says("keyspace create town mode=global regions=eu-west,us-east", "needs 3 to 7 regions");
    planet.says("keyspace drop default", "cannot be dropped");
    planet.says("keyspace drop shop", "add --yes to confirm");
    planet.says("keyspace drop shop --yes", "shop is dropped");
    planet.says("keyspace describe shpo", "there is no keyspace 'shpo'");

    // Only branches lose their leader, so every key can still be written.
    planet.says("planet kill asia-pac", "is dead");
    planet.says("cluster status", "Node 3 is silent. Start it again");
    planet.says("txn list", "No answer from node 3");
}

TEST(Operators, WaitForAChangeButNotForADeadRegion) {
    ServerPlanet planet;
    ASSERT_TRUE(planet.becomes_ready());
    const auto says_at_once = [&](const std::string& line, std::string_view words) {
        const Ran ran = planet.run(line);
        EXPECT_EQ(ran.code, Exit::kFine) << line << '\n' << ran.out << ran.err;
        EXPECT_TRUE(ran.out.contains(words)) << line << '\n' << ran.out << ran.err;
    };
    says_at_once("region status --json",
                 R"("shared","home":"all","regions":[{"region":"us-east","state":"following")");
    says_at_once("keyspace create shop partitions=2 --wait", "shop is created");
    says_at_once("keyspace set shop home=eu-west --wait", "has home eu-west now");
    says_at_once("keyspace describe shop --json", R"("home":"eu-west","moving":0)");

    says_at_once("planet kill asia-pac", "is dead");
    const Ran late = planet.run("keyspace set shop level=strong --wait --timeout 3s --json");
    EXPECT_EQ(late.code, Exit::kRefused);
    EXPECT_TRUE(wire::parse_json(late.out).has_value()) << late.out;
    EXPECT_TRUE(late.out.contains("no progress for 3s: node 3 in asia-pac does not answer"))
        << late.out;
    EXPECT_TRUE(late.out.contains("The change has been made")) << late.out;
    EXPECT_TRUE(late.err.starts_with("waiting, 0m")) << late.err;
    says_at_once("keyspace describe shop --json", R"("level":"strong")");

    says_at_once("planet revive asia-pac --wait", "There are no faults");
    EXPECT_FALSE(planet.run("region status").out.contains("silent"));
}

}  // namespace
}  // namespace distkv::cli
