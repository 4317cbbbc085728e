// RESERVE and RESERVATION, on one partition in memory.
#include <gtest/gtest.h>

#include "commands/coordination/stock.h"
#include "commands/dialogue_test.h"

namespace distkv::commands {
namespace {

// Returns the first word of an error, or else the whole reply.
std::string outcome(Client& client, std::string line) {
    const wire::RespValue reply = client.value(std::move(line));
    return reply.kind == wire::RespValue::Kind::kError ? reply.text.substr(0, reply.text.find(' '))
                                                       : to_string(reply);
}

void expect_outcomes(Client& client, const Dialogue& dialogue) {
    for (const auto& [line, wanted] : dialogue) {
        EXPECT_EQ(outcome(client, line), wanted) << line;
    }
}

// Returns the values of a map, without their names.
std::string values_of(const wire::RespValue& map) {
    std::string text;
    for (std::size_t i = 1; i < map.items.size(); i += 2) {
        const wire::RespValue& value = map.items[i];
        text += (i > 1 ? " " : "") + (value.text.empty() ? to_string(value) : value.text);
    }
    return text;
}

// name, total, free, held, sold, failures, reservations, counted_held, counted_sold, ok
std::string audit_of(Client& client) {
    return values_of(client.value("RESERVATION AUDIT s"));
}

TEST(Reservations, AreCommittedOrCancelledOnce) {
    Client client;
    expect_outcomes(client, {{"RESERVE s a 1", "NOTFOUND"},
                             {"RESERVATION STOCK s 10", "10"},
                             {"RESERVE s a 3", "7"},
                             {"RESERVE s a 3", "7"},
                             {"RESERVE s a 4", "MISMATCH"},
                             {"RESERVE s b 2", "5"},
                             {"RESERVE s c 1", "4"},
                             {"RESERVE s d 5", "SOLDOUT"},
                             {"RESERVATION COMMIT s a", "OK"},
                             {"RESERVATION COMMIT s a", "OK"},
                             {"RESERVATION CANCEL s a", "CONFLICT"},
                             {"RESERVE s a 3", "4"},
                             {"RESERVATION CANCEL s b", "OK"},
                             {"RESERVATION CANCEL s b", "OK"},
                             {"RESERVATION COMMIT s b", "CONFLICT"},
                             {"RESERVE s b 2", "CONFLICT"},
                             {"RESERVATION COMMIT s d", "NOTFOUND"},
                             {"RESERVATION STOCK s -7", "CONFLICT"},
                             {"RESERVATION STOCK s -1", "5"},
                             {"RESERVE s d 5", "0"},
                             {"EXISTS s", "0"}});
    EXPECT_EQ(audit_of(client), "s 9 0 6 3 1 4 6 3 1");
    EXPECT_EQ(values_of(client.value("RESERVATION SHOW s a")), "s a 3 committed 0");
    EXPECT_EQ(client.value("RESERVATION SHOW s e").kind, wire::RespValue::Kind::kNull);
    EXPECT_EQ(client.value("RESERVATION SHOW t").kind, wire::RespValue::Kind::kNull);
}

TEST(Reservations, WrongWordsChangeNothing) {
    Client client;
    expect_outcomes(client, {{"RESERVATION STOCK s 9007199254740991", "9007199254740991"},
                             {"RESERVATION STOCK s 1", "ERR"},
                             {"RESERVATION STOCK s 9223372036854775807", "ERR"},
                             {"RESERVATION STOCK s -9223372036854775808", "CONFLICT"},
                             {"RESERVATION STOCK t -1", "CONFLICT"},
                             {"RESERVATION AUDIT t", "NOTFOUND"},
                             {"RESERVE s a 0", "ERR"},
                             {"RESERVE s a -1", "ERR"},
                             {"RESERVE s a 9007199254740992", "ERR"},
                             {"RESERVE s a 1 EX", "ERR"},
                             {"RESERVE s a 1 PX 5", "ERR"},
                             {"RESERVE s a 1 EX 0", "ERR"},
                             {"RESERVE s a 1 EX 9223372036854775807", "ERR"},
                             {"RESERVE s " + std::string(257, 'x') + " 1", "ERR"},
                             {"RESERVATION FAILURES s COUNT 0", "ERR"}});
    EXPECT_EQ(audit_of(client), "s 9007199254740991 9007199254740991 0 0 0 0 0 0 1");
}

std::string commit_after_expiry() {
    Client client;
    expect_outcomes(client, {{"RESERVATION STOCK s 1", "1"}, {"RESERVE s a 1", "0"}});
    client.wait(299s);
    EXPECT_EQ(outcome(client, "RESERVE s b 1"), "SOLDOUT");
    client.wait(1s);
    EXPECT_EQ(audit_of(client), "s 1 1 0 0 1 1 0 0 1");
    expect_outcomes(
        client,
        {{"RESERVE s b 1", "0"}, {"RESERVE s a 1", "EXPIRED"}, {"RESERVATION CANCEL s a", "OK"}});
    const std::string said = outcome(client, "RESERVATION COMMIT s a");
    return said + ", " + audit_of(client);
}

TEST(Reservations, ExpireAfterFiveMinutes) {
    EXPECT_EQ(commit_after_expiry(), "EXPIRED, s 1 0 1 0 2 2 1 0 1");
}

#if DISTKV_MUTANTS
TEST(ReservationBugs, TheAuditNoticesAnOversoldStock) {
    const base::PlantedBug planted("commands_oversell");
    EXPECT_EQ(commit_after_expiry(), "OK, s 1 0 0 1 1 2 1 1 0");
}
#endif

// Runs the commands for each number from `first` to below `count`, which replaces {} in them.
void run_numbered(Client& client, std::uint64_t count, const std::vector<Client::Words>& commands,
                  std::uint64_t first = 0) {
    std::vector<Client::Words> batch;
    for (std::uint64_t i = first; i < count; ++i) {
        for (Client::Words words : commands) {
            std::ranges::replace(words, "{}", std::to_string(i));
            batch.push_back(std::move(words));
        }
        if (batch.size() >= 2000 || i + 1 == count) {
            ASSERT_EQ(client.run(batch).size(), batch.size());
            batch.clear();
        }
    }
}

TEST(Reservations, OneCommandFreesAllThatHaveExpired) {
    Client client;
    EXPECT_EQ(client.ask("RESERVATION STOCK s 3000"), "3000");
    run_numbered(client, 3000, {{"RESERVE", "s", "{}", "1", "EX", "5"}});
    EXPECT_EQ(outcome(client, "RESERVE s all 3000"), "SOLDOUT");
    client.wait(5s);
    EXPECT_EQ(outcome(client, "RESERVE s all 3000"), "0");
    EXPECT_EQ(audit_of(client), "s 3000 0 3000 0 1 3001 3000 0 1");
}

TEST(ReservationsLong, AreBoundedInNumber) {
    Client client;
    EXPECT_EQ(client.ask("RESERVATION STOCK s 200000"), "200000");
    run_numbered(client, 60'000,
                 {{"RESERVE", "s", "{}", "1"}, {"RESERVATION", "COMMIT", "s", "{}"}});
    run_numbered(client, 60'000 + kHeldReservationsMax, {{"RESERVE", "s", "{}", "1"}}, 60'000);
    EXPECT_EQ(outcome(client, "RESERVE s more 1"), "TRYAGAIN");
    EXPECT_EQ(audit_of(client), "s 200000 90000 50000 60000 0 100000 50000 60000 1");
}

TEST(Reservations, AreForgottenADayAfterTheirEnd) {
    Client client;
    expect_outcomes(client, {{"RESERVATION STOCK s 9", "9"},
                             {"RESERVE s sold 2", "7"},
                             {"RESERVATION COMMIT s sold", "OK"},
                             {"RESERVE s long 1 EX 200000", "6"}});
    client.wait(23h);
    expect_outcomes(client, {{"RESERVE s a 1", "5"}, {"RESERVATION COMMIT s sold", "OK"}});
    client.wait(1h);
    expect_outcomes(client, {{"RESERVE s b 1", "5"}, {"RESERVATION COMMIT s sold", "NOTFOUND"}});
    EXPECT_EQ(audit_of(client), "s 9 5 2 2 0 3 2 2 1");
}

TEST(Reservations, TheLatestFailuresAreKept) {
    Client client;
    EXPECT_EQ(client.ask("RESERVATION STOCK s 1"), "1");
    EXPECT_TRUE(client.value("RESERVATION FAILURES s").items.empty());
    run_numbered(client, kKeptFailuresMax + 5, {{"RESERVE", "s", "{}", "2"}});
    const auto failures = client.value("RESERVATION FAILURES s COUNT 5000").items;
    ASSERT_EQ(failures.size(), kKeptFailuresMax);
    EXPECT_TRUE(values_of(failures.front()).starts_with("1004 SOLDOUT 2 1 18"));
    EXPECT_TRUE(values_of(failures.back()).starts_with("5 SOLDOUT 2 1 18"));
    EXPECT_EQ(audit_of(client), "s 1 1 0 0 1005 0 0 0 1");
}

}  // namespace
}  // namespace distkv::commands
