#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

TEST(Transaction, IsExecutedAtOnce) {
    expect_dialogue({
        {"MULTI", "OK"},
        {"SET {t}a 1", "QUEUED"},
        {"INCRBY {t}a 4", "QUEUED"},
        {"PING", "QUEUED"},
        {"MGET {t}a {t}b", "QUEUED"},
        {"INCR {t}b", "QUEUED"},
        {"EXEC", "[OK, 5, PONG, [\"5\", (nil)], 1]"},
        {"MULTI", "OK"},
        {"EXEC", "[]"},
        {"EXEC", "(error) ERR EXEC without MULTI"},
        {"DISCARD", "(error) ERR DISCARD without MULTI"},
        {"MULTI", "OK"},
        {"MULTI", "(error) ERR MULTI calls can not be nested"},
        {"DEL {t}a {t}b", "QUEUED"},
        {"DISCARD", "OK"},
        {"EXISTS {t}a {t}b", "2"},
        {"MULTI", "OK"},
        {"TTL {t}a", "QUEUED"},
        {"ECHO hello", "QUEUED"},
        {"RESET", "RESET"},
        {"EXEC", "(error) ERR EXEC without MULTI"},
    });
}

// An error while queueing aborts the transaction. An error while executing does not.
TEST(Transaction, Errors) {
    expect_dialogue({
        {"MULTI", "OK"},
        {"SET a 1", "QUEUED"},
        {"NONSENSE", "(error) ERR unknown command 'NONSENSE', with args beginning with: "},
        {"SET a 2", "QUEUED"},
        {"EXEC", "(error) EXECABORT Transaction discarded because of previous errors."},
        {"EXISTS a", "0"},
        {"MULTI", "OK"},
        {"GET", "(error) ERR wrong number of arguments for 'get' command"},
        {"EXEC", "(error) EXECABORT Transaction discarded because of previous errors."},
        {"MULTI", "OK"},
        {"FLUSHDB", "(error) ERR Command not allowed inside a transaction"},
        {"EXEC", "(error) EXECABORT Transaction discarded because of previous errors."},
        {"MULTI", "OK"},
        {"SET a word", "QUEUED"},
        {"WATCH a", "(error) ERR WATCH inside MULTI is not allowed"},
        {"INCR a", "QUEUED"},
        {"SET a 1 SOMETIMES", "QUEUED"},
        {"APPEND a s", "QUEUED"},
        {"EXEC",
         "[OK, (error) ERR value is not an integer or out of range, (error) ERR syntax error, 5]"},
        {"GET a", "\"words\""},
        {"EXEC", "(error) ERR EXEC without MULTI"},
    });
}

// A second client sends its lines between the first one's WATCH and EXEC. Returns the outcome of
// the EXEC.
std::string outcome(const std::vector<std::string>& second_says,
                    const std::string& between = "PING") {
    std::string outcome;
    talk([&](Stage& stage, Client& first) -> Task<void> {
        Client second = co_await stage.connect();
        co_await speak(first, {{"SET {t}a 1", "OK"}, {"WATCH {t}a {t}none", "OK"}});
        for (const std::string& line : second_says) {
            static_cast<void>(co_await second.ask(line));
        }
        static_cast<void>(co_await first.ask(between));
        co_await speak(first, {{"MULTI", "OK"}, {"SET {t}b mine", "QUEUED"}});
        outcome = co_await first.ask("EXEC");
        const std::string expected = outcome == "[OK]" ? "\"mine\"" : "(nil)";
        EXPECT_EQ(co_await second.ask("GET {t}b"), expected);
    });
    return outcome;
}

TEST(Transaction, WatchedKeysThatChangeStopIt) {
    EXPECT_EQ(outcome({"PING"}), "[OK]");
    EXPECT_EQ(outcome({"SET {t}c 1"}), "[OK]");
    EXPECT_EQ(outcome({"GET {t}a"}), "[OK]");
    EXPECT_EQ(outcome({"DEL {t}none"}), "[OK]");
    EXPECT_EQ(outcome({"SET {t}a 2"}), "(nil)");
    EXPECT_EQ(outcome({"SET {t}a 1"}), "(nil)");
    EXPECT_EQ(outcome({"DEL {t}a"}), "(nil)");
    EXPECT_EQ(outcome({"EXPIRE {t}a 100"}), "(nil)");
    EXPECT_EQ(outcome({"SET {t}none 1"}), "(nil)");
    EXPECT_EQ(outcome({"SET {t}none 1", "DEL {t}none"}), "(nil)") << "it came and went";
    EXPECT_EQ(outcome({"SET {t}c 1", "DEL {t}c"}), "[OK]");
    EXPECT_EQ(outcome({"SET {t}a 2"}, "WATCH {t}a"), "(nil)") << "watched since the first time";
    EXPECT_EQ(outcome({"SET {t}a 2"}, "UNWATCH"), "[OK]");
    EXPECT_EQ(outcome({"SET {t}a 2"}, "RESET"), "[OK]");
}

#if DISTKV_MUTANTS
TEST(Transaction, ThatIgnoresWatchedKeysIsNoticed) {
    const base::PlantedBug bug("resp_exec_ignores_watch");
    EXPECT_EQ(outcome({"SET {t}a 2"}), "[OK]");
}
#endif

TEST(Transaction, WatchEndsWithIt) {
    talk([](Stage& stage, Client& first) -> Task<void> {
        Client second = co_await stage.connect();
        co_await speak(first, {{"WATCH a", "OK"}, {"MULTI", "OK"}, {"EXEC", "[]"}});
        co_await speak(second, {{"SET a 1", "OK"}});
        co_await speak(first, {{"MULTI", "OK"}, {"GET a", "QUEUED"}, {"EXEC", "[\"1\"]"}});
        co_await speak(first, {{"WATCH a", "OK"}});
        co_await speak(second, {{"SET a 2", "OK"}});
        co_await speak(first, {{"MULTI", "OK"}, {"EXEC", "(nil)"}});
        co_await speak(
            first,
            {{"WATCH a", "OK"},
             {"SELECT 1",
              "(error) ERR cannot SELECT another database while keys are watched; UNWATCH first"},
             {"SELECT 0", "OK"},
             {"UNWATCH", "OK"},
             {"SELECT 1", "OK"},
             {"WATCH a b c", "OK"},
             {"UNWATCH", "OK"},
             {"SELECT 0", "OK"}});
    });
}

TEST(Transaction, AWatchThatFailsInOnePartitionWatchesNothing) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        stage.cluster.broken = {
            model::partition_of(model::slot_of("b"), memory_cluster::MemoryCluster::kPartitions)
                .value};
        EXPECT_TRUE((co_await client.ask("WATCH a b")).contains("TRYAGAIN"));
        co_await speak(client, {{"SET a 1", "OK"}, {"MULTI", "OK"}, {"EXEC", "[]"}});
    });
}

TEST(Transaction, MsetSaysHowManyKeysItHasWritten) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        stage.cluster.broken = {
            model::partition_of(model::slot_of("b"), memory_cluster::MemoryCluster::kPartitions)
                .value};
        EXPECT_TRUE((co_await client.ask("MSET a 1 b 1")).contains("1 of 2 keys were written"));
        co_await speak(client, {{"GET a", "\"1\""}});
    });
}

TEST(Transaction, AnUnknownOutcomeIsSaid) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await speak(client, {{"MULTI", "OK"}, {"SET a 1", "QUEUED"}});
        stage.cluster.fails = Error{Errc::kUnknown, "why"};
        co_await speak(client,
                       {{"EXEC",
                         "(error) UNKNOWN whether the write has happened: why; only a harmless "
                         "write, or one with an idempotency key, is safe to repeat"},
                        {"MULTI", "OK"},
                        {"GET a", "QUEUED"},
                        {"EXEC", "(error) TRYAGAIN the read was not answered: why"}});
    });
}

TEST(Transaction, IsBounded) {
    talk([](Stage&, Client& client) -> Task<void> {
        EXPECT_EQ(co_await client.ask("MULTI"), "OK");
        Bytes pipeline;
        for (std::size_t i = 0; i < base::limits::kCommandElementsMax + 1; ++i) {
            pipeline += "PING\r\n";
        }
        co_await client.send(pipeline);
        for (std::size_t i = 0; i < base::limits::kCommandElementsMax; ++i) {
            EXPECT_EQ(co_await client.reply(), "QUEUED");
        }
        EXPECT_EQ(co_await client.reply(), "(error) ERR the transaction is too large");
        co_await speak(client, {{"EXEC",
                                 "(error) EXECABORT Transaction discarded because of "
                                 "previous errors."}});
    });
}

}  // namespace
}  // namespace distkv::resp
