// Writes that a keyspace forgets because a region starts on an old disk (decision 63).
#include <gtest/gtest.h>

#include "model/slot.h"
#include "scenario/regions/globe_test.h"

namespace distkv::scenario::test {
namespace {

struct Forgetting {
    std::uint64_t each = 1;  // Nodes in each region.
    bool is_global = true;
    bool has_old_disk = true;
    bool has_short_logs = false;  // The witness returns to a snapshot or a copy.
    bool witness_dies = true;     // Else it is cut off, and other clients keep all nodes busy.
    int later_writes = 40;
    std::size_t reactors = 1;
    bool forgets_failover = false;  // Tokyo is the home, so the lost writes follow a failover.
    bool forgets_order = false;     // An operator changes the keyspace before the lost writes.
};

// Tokyo is cut off while the two other regions take writes. One of them goes back to a disk from
// before, and goes on with Tokyo. The other one, the *witness*, returns later.
class ForgettingPlanet : public ThreeNodes {
public:
    explicit ForgettingPlanet(const Forgetting& how)
        : ThreeNodes(1, 400s, regions_of(how.each), true), how_(how) {
        keep_defaults();
        if (how.forgets_order) {
            on_failure = [this](const Error& why) { refusals_.push_back(why.detail); };
        }
        set_reactors(std::vector(3 * how.each, how.reactors));
        configure = [this](node::AssemblyOptions& options) {
            if (how_.has_short_logs) {
                options.host.flush_bytes = 4 * multiraft::kEntryBytesMin;
                options.host.laggard_bytes_max = 0;
            }
        };
        for (std::uint64_t client = 3 * how.each + 1; how.witness_dies && client <= 6 * how.each;
             ++client) {
            at(5s, [client](ThreeNodes& its) { its.planet().node({client}).kill(); });
        }
        act(12s * how.each, first_of(kFar), [this](node::Running& running) -> Task<void> {
            Globetrotter here{running};
            co_await lose_writes(here);
            co_await go_on_without_the_witness(here);
            auto expecting =
                how_.forgets_order ? expect_a_stopped_witness(here) : expect_the_truth(here);
            co_await std::move(expecting);
        });
    }

private:
    static constexpr std::uint64_t kFar = 2;
    static constexpr int kLostWrites = 21;

    [[nodiscard]] std::uint64_t first_of(std::uint64_t region) const {
        return region * how_.each + 1;
    }
    void in_region(std::uint64_t region, const std::function<void(sim::Node&)>& what) {
        for (std::uint64_t node = first_of(region); node < first_of(region + 1); ++node) {
            at(0s, [=](ThreeNodes& its) { what(its.planet().node({node})); });
        }
    }
    void cut_off(std::uint64_t region) {
        in_region(region, [=, this](sim::Node& node) {
            for (std::uint64_t other = 1; other <= 3 * how_.each; ++other) {
                if ((other - 1) / how_.each != region) {
                    cut(node.id(), {other});
                }
            }
        });
    }
    raft::Log leaders_log(GroupId group) {
        for (std::uint64_t node = 1; node <= 3 * how_.each; ++node) {
            const auto* const its =
                running(node) == nullptr ? nullptr : running(node)->host.find(group);
            if (its != nullptr && its->is_leader()) {
                return its->core.log();
            }
        }
        return {{}, {}};  // Another reactor leads.
    }
    // The tag leaves the other partition without writes.
    static Task<void> write_keys(Globetrotter& here, std::string name, int count) {
        EXPECT_EQ(co_await here.say("SELECT x"), "OK");
        for (int i = 0; i < count; ++i) {
            EXPECT_EQ(co_await here.say(fmt::format("SET {{t}}{}{} v", name, i)), "OK");
        }
    }

    Task<void> lose_writes(Globetrotter& here) {
        World& world = here.node.world;
        EXPECT_EQ(co_await here.create(
                      fmt::format(R"("name":"x","regions":[{}],{})",
                                  how_.forgets_failover ? R"("asia-pac","us-east","eu-west")"
                                                        : R"("us-east","eu-west","asia-pac")",
                                  how_.is_global          ? R"("mode":"global")"
                                  : how_.forgets_failover ? R"("standby":"us-east")"
                                                          : R"("acknowledge":"async")")),
                  "OK");
        co_await world.sleep_for(5s);
        co_await write_keys(here, "early", 3);
        co_await world.sleep_for(2s);
        cut_off(kFar);
        in_region(forgetter_,
                  [this](sim::Node& node) { backups_[node.id()] = node.disk().back_up(); });
        act(3s, 1, [this](node::Running& running) -> Task<void> {
            Globetrotter there{running};
            if (how_.forgets_order) {
                EXPECT_EQ(co_await there.try_set("level", R"("eventual")"), "OK");
            }
            if (how_.is_global) {  // The directory forks too.
                const directory::Member& own = *there.state().find(kVirginia);
                co_await submit(running,
                                directory::UpdateMember{
                                    kVirginia, own.incarnation, own.info, {own.said.word + 1}});
            }
            co_await write_keys(there, "lost", kLostWrites);
        });
        const auto pause = how_.forgets_failover ? 20s : 8s;
        co_await world.sleep_for(pause);
    }

    Task<void> go_on_without_the_witness(Globetrotter& here) {
        const GroupId group =
            *here.state().branch_of(*here.state().keyspace_named("x"), model::slot_of("t"));
        const std::uint64_t old_end = leaders_log(group).last_index();
        if (how_.witness_dies) {
            in_region(witness_, [](sim::Node& node) { node.crash(); });
        }
        planet().fabric().mend_everything();
        cut_off(witness_);
        in_region(forgetter_, [this](sim::Node& node) {
            node.crash();
            if (how_.has_old_disk) {
                node.disk().restore(backups_.at(node.id()));
            }
        });
        co_await here.node.world.sleep_for(1s);  // One late heartbeat would give the old disk away.
        in_region(forgetter_, [](sim::Node& node) { node.start(); });
        co_await here.node.world.sleep_for(15s);
        co_await write_keys(here, "later", how_.later_writes);
        EXPECT_EQ(leaders_log(group).cut().index > old_end, how_.has_short_logs);
        if (how_.is_global) {
            EXPECT_SAYS(co_await here.get("/v1/keyspaces/x"), R"("rpo_ms":null)");
        }
        planet().fabric().mend_everything();
        if (how_.witness_dies) {
            in_region(witness_, [](sim::Node& node) { node.start(); });
        }
        co_await here.node.world.sleep_for(35s);
    }

    Task<void> expect_the_truth(Globetrotter& here) {
        const bool has_lost = how_.has_old_disk;
        const std::string orphans = co_await here.get("/v1/orphans?keyspace=x");
        int listed = 0;
        for (int i = 0; i < kLostWrites; ++i) {
            listed += orphans.contains(fmt::format(R"("{{t}}lost{}")", i)) ? 1 : 0;
        }
        EXPECT_EQ(listed, has_lost ? kLostWrites : 0) << orphans;
        EXPECT_FALSE(orphans.contains("}early") || orphans.contains("}later")) << orphans;
        const std::string report = co_await here.get("/v1/failovers");
        EXPECT_EQ(report.contains(R"("keyspace":"x","cause":"old disk")"), has_lost) << report;
        for (std::uint64_t node = 1; node <= 3 * how_.each; ++node) {
            const admin::Verdict verdict = verdict_at(node);
            EXPECT_TRUE(verdict.healthy) << verdict.text;
            EXPECT_EQ(verdict.text.contains("'x' has lost writes"), has_lost) << verdict.text;
            EXPECT_EQ(running(node)->directory.state().revision(), here.state().revision());
            EXPECT_EQ(co_await here.at(node, "SELECT x,WITH eventual GET {t}lost0") == "v",
                      !has_lost);
            EXPECT_EQ(co_await here.at(node, "SELECT x,WITH eventual GET {t}later0") == "v",
                      how_.later_writes > 0);
        }
        if (how_.is_global) {
            EXPECT_SAYS(co_await here.get("/v1/keyspaces/x"), R"("rpo_ms":0)");
        }
        if (const std::size_t id = orphans.find(R"("id":)");
            id != std::string::npos && !how_.has_short_logs) {
            const std::string order = fmt::format(R"({{"rule":"newest",{}}})",
                                                  orphans.substr(id, orphans.find(',', id) - id));
            EXPECT_EQ(co_await here.call("POST", "/v1/orphans/resolve", order), "OK");
            EXPECT_EQ(co_await here.at(1, "SELECT x,WITH strong GET {t}lost0"), "v");
        }
    }

    // It keeps its directory, so a second start ends in the same way.
    Task<void> expect_a_stopped_witness(Globetrotter& here) {
        in_region(witness_, [](sim::Node& node) {
            node.crash();
            node.start();
        });
        co_await here.node.world.sleep_for(15s);
        EXPECT_EQ(refusals_.size(), 2U);
        for (const std::string& why : refusals_) {
            EXPECT_SAYS(why, "keeps its data");
        }
        EXPECT_FALSE(verdict_at(3).healthy);
        EXPECT_SAYS(verdict_at(3).text, "They are still on node 1");
        co_await write_keys(here, "last", 1);
        co_await submit(here.node, directory::Remove{.node = kVirginia, .forced = true});
        co_await here.node.world.sleep_for(2s);
        EXPECT_FALSE(verdict_at(3).text.contains("still on node 1"));
    }

    Forgetting how_;
    std::vector<std::string> refusals_;
    std::uint64_t forgetter_ = how_.is_global || how_.forgets_failover ? 1 : 0;
    std::uint64_t witness_ = 1 - forgetter_;
    std::map<NodeId, sim::DiskImage::Backup> backups_;
};

TEST(ForgottenLong, AGlobalVoterListsWhatTheLeadersLogLacks) {
    ForgettingPlanet({}).play();
}

TEST(ForgottenLong, AGlobalVoterListsWhatASnapshotLacks) {
    ForgettingPlanet({.has_short_logs = true}).play();
}

TEST(ForgottenLong, AVoterThatWasCutOffFindsAGroupWithoutNewWrites) {
    ForgettingPlanet({.witness_dies = false, .later_writes = 0, .reactors = 2}).play();
}

TEST(ForgottenLong, ANodeServesClientsWhileItsDirectoryIsReplaced) {
    ForgettingPlanet({.witness_dies = false, .reactors = 2}).play();
}

TEST(ForgottenLong, RegionsOfThreeNodesListThemToo) {
    ForgettingPlanet({.each = 3}).play();
    ForgettingPlanet({.each = 3, .has_short_logs = true}).play();
}

TEST(ForgottenLong, ABranchListsWhatACopyLacks) {
    ForgettingPlanet({.is_global = false}).play();
    ForgettingPlanet({.is_global = false, .has_short_logs = true}).play();
}

TEST(ForgottenLong, TheHomeOfAForgottenFailoverListsItsWrites) {
    ForgettingPlanet({.is_global = false, .forgets_failover = true}).play();
    ForgettingPlanet({.each = 3, .is_global = false, .forgets_failover = true}).play();
}

TEST(ForgottenLong, ANodeThatKnowsAForgottenOrderStops) {
    ForgettingPlanet({.forgets_order = true}).play();
    ForgettingPlanet({.is_global = false, .forgets_failover = true, .forgets_order = true}).play();
}

TEST(ForgottenLong, RestartsAndElectionsRaiseNoAlarm) {
    ForgettingPlanet({.has_old_disk = false}).play();
    ForgettingPlanet({.has_old_disk = false, .has_short_logs = true}).play();
    ForgettingPlanet({.is_global = false, .has_old_disk = false, .has_short_logs = true}).play();
}

// Ireland has the only voters of a keyspace, which then becomes global. Ireland starts on a disk
// from before that, and takes a write if it can. With `is_cut_off` it does so before anyone calls.
class OutgrownPlanet : public ThreeNodes {
public:
    OutgrownPlanet(const std::string& settings, bool is_cut_off)
        : ThreeNodes(1, 200s, regions_of(1), true), is_cut_off_(is_cut_off) {
        keep_defaults();
        on_failure = [this](const Error& why) { refusal = why.detail; };
        act(12s, 1, [=, this](node::Running& running) -> Task<void> {
            Globetrotter here{running};
            EXPECT_EQ(co_await here.create(R"("name":"x",)" + settings), "OK");
            co_await running.world.sleep_for(5s);
            co_await grow(here);
            co_await go_back(here);
            co_await expect_one_history(here);
        });
        play();
    }

    bool was_acknowledged = false;
    std::string refusal;

private:
    Task<void> grow(Globetrotter& here) {
        EXPECT_EQ(co_await here.at(2, "SELECT x,SET {t}early v"), "OK");
        co_await here.node.world.sleep_for(2s);
        backup_ = planet().node(kIreland).disk().back_up();
        EXPECT_EQ(co_await here.try_set("regions", R"(["eu-west","us-east","asia-pac"])", "x"),
                  "OK");
        co_await here.node.world.sleep_for(8s);
        EXPECT_EQ(co_await here.try_set("mode", R"("global")", "x"), "OK");
        co_await here.node.world.sleep_for(20s);
        EXPECT_EQ(co_await here.at(2, "SELECT x,SET {t}global v"), "OK");
    }

    Task<void> go_back(Globetrotter& here) {
        at(0s, [this](ThreeNodes&) {
            planet().node(kIreland).crash();
            planet().node(kIreland).disk().restore(backup_);
            if (is_cut_off_) {
                cut(kIreland, kVirginia);
                cut(kIreland, kTokyo);
            }
            planet().node(kIreland).start();
        });
        act(10s, kIreland.value, [this](node::Running& running) -> Task<void> {
            Globetrotter there{running};
            was_acknowledged = co_await there.at(2, "SELECT x,SET {t}alone v") == "OK";
        });
        co_await here.node.world.sleep_for(21s);
        planet().fabric().mend_everything();
        co_await here.node.world.sleep_for(30s);
    }

    Task<void> expect_one_history(Globetrotter& here) {
        EXPECT_EQ(co_await here.at(1, "SELECT x,SET {t}later v,GET {t}global"), "v");
        if (!refusal.empty()) {
            co_return;
        }
        co_await here.node.world.sleep_for(2s);
        EXPECT_EQ(co_await here.at(2, "SELECT x,WITH eventual GET {t}later"), "v");
        EXPECT_TRUE(verdict_at(2).healthy) << verdict_at(2).text;
        const std::string orphans = co_await here.get("/v1/orphans?keyspace=x");
        const bool is_there = co_await here.at(1, "SELECT x,GET {t}alone") == "v";
        EXPECT_TRUE(!was_acknowledged || is_there || orphans.contains("}alone")) << orphans;
        EXPECT_FALSE(orphans.contains("}early")) << orphans;
    }

    bool is_cut_off_;
    sim::DiskImage::Backup backup_;
};

TEST(ForgottenLong, AFormerOnlyVoterIsReplaced) {
    for (const bool is_cut_off : {false, true}) {
        const OutgrownPlanet planet(R"("regions":["eu-west","us-east"])", is_cut_off);
        EXPECT_EQ(planet.was_acknowledged, !is_cut_off);
        EXPECT_EQ(planet.refusal, "");
    }
}

TEST(ForgottenLong, AFormerOnlyVoterListsItsActiveWrites) {
    const OutgrownPlanet planet(R"("regions":["eu-west","us-east"],"mode":"active")", true);
    EXPECT_TRUE(planet.was_acknowledged);
    EXPECT_EQ(planet.refusal, "");
}

TEST(ForgottenLong, AFormerOnlyVoterThatCannotListItsWritesStops) {
    EXPECT_SAYS(OutgrownPlanet(R"("regions":["eu-west"])", true).refusal, "keeps its data");
}

// The only replica of a partition moves, and its first node starts on a disk from before that. No
// replica ever calls the old one, and for a while it cannot reach the directory's leader either. A
// client asks that node from the moment at which it runs.
class MovedPlanet : public ThreeNodes {
public:
    MovedPlanet() : ThreeNodes(1, 120s) {
        act(12s, 1, [this](node::Running& running) -> Task<void> {
            Globetrotter here{running};
            EXPECT_EQ(co_await here.call("POST", "/v1/keyspaces",
                                         R"({"name":"x","partitions":1,"replication":1})"),
                      "OK");
            co_await move_to(here, {3});
            EXPECT_EQ(co_await here.at(1, "SELECT x,SET k old"), "OK");
            co_await running.world.sleep_for(2s);
            backup_ = planet().node({3}).disk().back_up();
            co_await move_to(here, {2});
            EXPECT_EQ(co_await here.at(1, "SELECT x,SET k new"), "OK");
            co_await go_back(here);
        });
        play();
    }

    std::string first_read;

private:
    static Task<void> move_to(Globetrotter& here, NodeId to) {
        co_await here.node.world.sleep_for(3s);
        const auto group = here.state().branch_of(*here.state().keyspace_named("x"), {});
        const NodeId from = here.state().find(*group)->replicas.begin()->second.node;
        if (from != to) {
            const std::string move =
                fmt::format(R"({{"keyspace":"x","partition":0,"from":{},"to":{}}})", from, to);
            EXPECT_EQ(co_await here.call("POST", "/v1/cluster/moves", move), "OK");
            co_await here.node.world.sleep_for(3s);
        }
    }

    Task<void> go_back(Globetrotter& here) {
        World& world = here.node.world;
        at(0s, [this](ThreeNodes&) {
            planet().node({3}).crash();
            planet().node({3}).disk().restore(backup_);
        });
        at(5s, [this](ThreeNodes&) {
            cut({3}, running(1)->probes.leader_of(directory::kDirectoryGroup));
            planet().node({3}).start();
        });
        at(9s, [this](ThreeNodes&) { planet().fabric().mend_everything(); });
        co_await world.sleep_for(5s);
        for (; !first_read.contains("old") && !first_read.contains("new");
             co_await world.sleep_for(1ms)) {
            RespClient client(world);
            if (co_await client.connect("node-3:6379", 10ms)) {
                const auto chosen = co_await client.ask(workloads::split("SELECT x"), 10s);
                const auto read = co_await client.ask(workloads::split("WITH strong GET k"), 10s);
                first_read = chosen && read ? to_string(*read) : "";
            }
        }
    }

    sim::DiskImage::Backup backup_;
};

TEST(ForgottenLong, AnOnlyVoterThatHasMovedAwayAnswersNothing) {
    EXPECT_SAYS(MovedPlanet().first_read, "new");
}

}  // namespace
}  // namespace distkv::scenario::test
