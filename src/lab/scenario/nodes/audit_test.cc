// What `distkv audit verify` finds (decision 49) when journals are changed in the store.
#include <gtest/gtest.h>

#include "audit/notary.h"
#include "audit/verify.h"
#include "scenario/nodes/talk_test.h"
#include "storage/version_key.h"

namespace distkv::scenario::test {
namespace {

struct Auditing {
    Task<void> set(std::string name, std::string value) const {
        admin::HttpQuestion question{.method = "PUT",
                                     .target = "/v1/keyspaces/default/" + name,
                                     .body = fmt::format(R"({{"{}":"{}"}})", name, value),
                                     .is_json = true};
        const auto answer = co_await ask_http(talk.world, 2, std::move(question), 10s);
        EXPECT_EQ(answer.status, 200) << answer.body;
        co_await talk.world.sleep_for(2s);
    }

    Task<audit::Anchor> anchor() const {
        const auto taken = co_await audit::take_anchor(client);
        EXPECT_TRUE(taken) << taken.error().detail;
        co_return taken.value_or(audit::Anchor());
    }

    // Returns the verdict and the findings, or the error.
    Task<std::string> verify(audit::Anchor its_anchor) const {
        const auto verified = co_await audit::verify(client, its_anchor, {});
        co_return verified ? admin::to_json(*verified).line() : verified.error().detail;
    }

    // Changes each row of a node's journals that has this text. An empty row is removed.
    void edit(std::uint64_t node, ByteView text, const std::function<void(Bytes&)>& change) const {
        partition::Store& store = talk.planet.running(node)->store;
        storage::Batch batch;
        for (const auto& [group, machine] : store.machines()) {
            const auto rows = storage::journal_rows(machine->rows_id(machine->now().state));
            const auto cursor = store.engine().cursor(rows, nullptr).value();
            for (auto at = cursor->seek(rows.from);
                 at.value() == storage::Cursor::SeekResult::kAtKey; at = cursor->next()) {
                if (Bytes row(cursor->value()); row.contains(text)) {
                    change(row);
                    row.empty() ? batch.remove(cursor->key()) : batch.put(cursor->key(), row);
                }
            }
        }
        ASSERT_FALSE(batch.empty());
        ASSERT_TRUE(store.engine().apply(batch));
    }
    void replace(std::uint64_t node, ByteView text, ByteView with) const {
        edit(node, text, [=](Bytes& row) { row.replace(row.find(text), text.size(), with); });
    }

    Talk& talk;
    audit::Client client{
        talk.world,
        [this](admin::HttpQuestion question) -> Task<Result<admin::HttpCallResult>> {
            co_return co_await ask_http(talk.world, 2, std::move(question), 10s);
        },
        "default"};
};

void audited(ThreeNodes&& planet, const std::function<Task<void>(Talk&, Auditing&)>& story) {
    planet.configure = [](node::AssemblyOptions& options) { options.keeps_users = true; };
    for (std::uint64_t node = 1; node <= kServers; ++node) {
        planet.act(15s, node, [node](node::Running& running) -> Task<void> {
            EXPECT_TRUE(
                co_await running.world.disk().replace(audit::kKeyFile, fmt::format("{}", node)));
        });
        planet.at(5s, [node](ThreeNodes& its) { its.planet().node({kServers + node}).kill(); });
    }
    planet.act(20s, 2, [&](node::Running& running) -> Task<void> {
        Talk talk(planet, running.world);
        Auditing audit{talk};
        co_await audit.set("journal", "5m");
        co_await audit.set("audit", "on");
        co_await story(talk, audit);
    });
    planet.play();
}

TEST(Audit, NamesTheReplicaWhoseRowIsAlteredOrRemoved) {
    audited(ThreeNodes(1, 300s), [](Talk& talk, Auditing& audit) -> Task<void> {
        co_await talk.say(0, "SET a first, SET a paid=100, MULTI, SET b 1, SET c in-txn, EXEC");
        const audit::Anchor anchor = co_await audit.anchor();
        EXPECT_SAYS(co_await audit.verify(anchor), R"("verdict":"intact")");

        audit.replace(3, "paid=100", "paid=900");
        const std::string altered = co_await audit.verify(anchor);
        EXPECT_SAYS(altered,
                    R"("findings":[{"kind":"tampered","text":"on node 3, the journal of )");
        EXPECT_SAYS(altered, R"(has signed; changes signed: 2, found: 2"}])");
        audit.replace(3, "paid=900", "paid=100");
        EXPECT_SAYS(co_await audit.verify(anchor), R"("verdict":"intact")");

        audit.edit(1, "first", [](Bytes& row) { row.clear(); });
        audit.edit(2, "in-txn", [](Bytes& row) { row.resize(20); });
        const std::string removed = co_await audit.verify(anchor);
        EXPECT_SAYS(removed, "on node 1, the journal of slots ");
        EXPECT_SAYS(removed, "on node 2, the journal of slots ");
        EXPECT_SAYS(removed, "lacks entries, or cannot read them");
        EXPECT_FALSE(removed.contains("on node 3"));
    });
}

TEST(Audit, TakesHashesAndKeysFromTheAnchor) {
    audited(ThreeNodes(1, 300s), [](Talk& talk, Auditing& audit) -> Task<void> {
        co_await talk.say(0, "SET a paid=100");
        const audit::Anchor anchor = co_await audit.anchor();
        co_await talk.say(0, "SET b later=1");
        co_await talk.world.sleep_for(10s);
        audit.replace(1, "later=1", "later=2");
        EXPECT_SAYS(co_await audit.verify(anchor), "on node 1") << "it was signed after the anchor";

        audit::Anchor other = anchor;
        for (audit::Statement& statement : other.statements) {
            statement = audit::Statement::of(statement.open().value(), {7});
        }
        EXPECT_SAYS(co_await audit.verify(other), "no longer signs with the key in the anchor");
        other.statements.front().key = anchor.statements.front().key;
        EXPECT_SAYS(co_await audit.verify(other), "the anchor is damaged");

        // Root rewrites all replicas, and has them signed again.
        co_await audit.set("audit", "off");
        audit.replace(1, "later=2", "later=1");
        for (std::uint64_t node = 1; node <= kServers; ++node) {
            audit.replace(node, "paid=100", "paid=900");
        }
        co_await audit.set("audit", "on");
        EXPECT_SAYS(co_await audit.verify(co_await audit.anchor()), R"("verdict":"intact")");
        EXPECT_SAYS(co_await audit.verify(anchor), R"("verdict":"tampered")");
    });
}

TEST(Audit, FindsAnEffectBeforeItsCauseAsTheTraceDoes) {
    audited(ThreeNodes(1, 300s), [](Talk& talk, Auditing& audit) -> Task<void> {
        co_await audit.set("audit", "off");
        co_await talk.say(0, "SET a early, SET a late");
        co_await talk.world.sleep_for(1s);
        const auto trace = [&]() -> Task<std::vector<audit::TracedWrite>> {
            co_return (co_await audit.client.ask(audit::kTraceKeys, {.keys = {"a"}}))
                .value()
                .writes;
        };
        const auto before = co_await trace();
        EXPECT_FALSE(before.at(0).is_before_its_cause);
        for (std::uint64_t node = 1; node <= kServers; ++node) {
            audit.edit(node, "early", [&](Bytes& row) {
                auto entry = partition::decode_entry(ByteView(row).substr(8), {}).value();
                std::get<partition::Changes>(entry.what).outcomes.front().cause =
                    time::parse_hlc(before.at(1).time).value();
                row = row.substr(0, 8) + encode(entry);
            });
        }
        EXPECT_TRUE((co_await trace()).at(0).is_before_its_cause);
        co_await audit.set("audit", "on");
        EXPECT_SAYS(co_await audit.verify(co_await audit.anchor()), R"("verdict":"before-cause")");
    });
}

// The keyspace is async. Node 1 is its home.
TEST(Audit, ReportsWhatAFailoverHasLostAsLost) {
    const auto story = [](Talk& talk, Auditing& audit) -> Task<void> {
        co_await talk.say(0, "SET a kept");
        co_await talk.world.sleep_for(1s);
        const audit::Anchor early = co_await audit.anchor();
        co_await talk.world.sleep_for(1s);
        co_await ThreeNodes::pause(*talk.planet.running(2), "eu-west");
        co_await ThreeNodes::pause(*talk.planet.running(2), "asia-pac");
        co_await talk.world.sleep_for(1s);
        co_await talk.say(0, "SET a lost");
        const audit::Anchor late = co_await audit.anchor();
        talk.planet.at(0s, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
        co_await talk.world.sleep_for(5s);
        admin::HttpQuestion question{.method = "POST",
                                     .target = "/v1/regions/us-east/failover?forced=true"};
        EXPECT_EQ((co_await ask_http(talk.world, 2, std::move(question), 10s)).status / 100, 2);
        co_await talk.world.sleep_for(15s);
        co_await talk.say(1, "SET a new");
        EXPECT_SAYS(co_await audit.verify(early), R"("verdict":"intact")");
        EXPECT_SAYS(co_await audit.verify(late), R"("verdict":"lost")");

        // The old home takes its chain back, too.
        talk.planet.at(0s, [](ThreeNodes& its) { its.planet().node({1}).start(); });
        co_await talk.world.sleep_for(30s);
        const audit::Anchor next = co_await audit.anchor();
        EXPECT_GT(std::ranges::count(next.statements, NodeId{1}, &audit::Statement::node), 0);
        EXPECT_SAYS(co_await audit.verify(next), R"("verdict":"intact")");
        audit.replace(2, "new", "old");
        EXPECT_SAYS(co_await audit.verify(next), R"("verdict":"tampered")") << "no loss excuses it";
    };
    audited(ThreeNodes(1, 300s, three_continents(), true), story);
}

TEST(AuditLong, NeitherTrimmingNorARestartLooksLikeTampering) {
    const auto story = [](Talk& talk, Auditing& audit) -> Task<void> {
        co_await audit.set("journal", "3m");
        const audit::Anchor first = co_await audit.anchor();
        for (int round = 0; round < 5; ++round) {
            const audit::Anchor anchor = co_await audit.anchor();
            talk.planet.at(10s, [](ThreeNodes& its) { its.planet().node({3}).crash(); });
            talk.planet.at(15s, [](ThreeNodes& its) { its.planet().node({3}).start(); });
            for (int second = 0; second < 50; ++second) {
                co_await talk.say(0, "INCR a, MULTI, INCR b, INCR c, EXEC");
                co_await talk.world.sleep_for(1s);
            }
            EXPECT_SAYS(co_await audit.verify(anchor), R"("verdict":"intact")");
        }
        EXPECT_SAYS(co_await audit.verify(first), "older than all that the journal keeps");
        co_await audit.set("journal", "1h");
        EXPECT_SAYS(co_await audit.verify(co_await audit.anchor()), R"("verdict":"intact")");
    };
    audited(ThreeNodes(1, 600s), story);
}

TEST(AuditLong, StatusTellsOfANodeThatCannotSign) {
    audited(ThreeNodes(1, 300s), [](Talk& talk, Auditing& /*audit*/) -> Task<void> {
        co_await talk.say(0, "SET a 1");
        EXPECT_TRUE(talk.planet.verdict_at(2).healthy);
        talk.planet.spawn_at(0s, 3, [](node::Running& running) -> Task<void> {
            EXPECT_TRUE(co_await running.world.disk().remove(audit::kKeyFile));
            EXPECT_TRUE(co_await running.world.disk().sync_directory(""));
        });
        talk.planet.at(1s, [](ThreeNodes& its) { its.planet().node({3}).crash(); });
        talk.planet.at(2s, [](ThreeNodes& its) { its.planet().node({3}).start(); });
        co_await talk.world.sleep_for(150s);
        EXPECT_SAYS(talk.planet.verdict_at(2).text, "to be signed on node 3");
    });
}

}  // namespace
}  // namespace distkv::scenario::test
