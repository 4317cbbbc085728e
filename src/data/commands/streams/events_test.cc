// Event streams on one partition. ESTATE as a whole is in resp/handlers/event_state_test.cc.
#include "commands/streams/events.h"

#include <gtest/gtest.h>

#include "commands/copies/pieces.h"
#include "commands/dialogue_test.h"
#include "commands/streams/stream.h"

namespace distkv::commands {
namespace {

Client::Words words_of(const model::Op& op) {
    const model::CallWords& words = std::get<model::Call>(op.action).words;
    return {words.begin(), words.end()};
}

// Each reply must contain the text.
void expect_parts(Client& client, const Dialogue& dialogue) {
    for (const auto& [line, part] : dialogue) {
        const std::string said = client.ask(line);
        EXPECT_TRUE(said.contains(part)) << line.substr(0, 100) << ": " << said.substr(0, 300);
    }
}

TEST(Events, AnAppendNeedsTheVersionOfItsStream) {
    Client client;
    speak(client, {{"EAPPEND s 0 a opened ''", "1"}, {"EAPPEND s 1 b paid 5 c paid 6", "3"}});
    expect_parts(client,
                 {{"EAPPEND s 1 d paid 7", "WRONGVERSION the stream is at version 3, not 1"},
                  {"EAPPEND s 4 d paid 7", "WRONGVERSION"},
                  {"EAPPEND new 1 d paid 7", "at version 0, not 1"},
                  {"EREAD s 3", R"(["version", 3, "id", "c", "type", "paid", "data", "6", "time")"},
                  {"EREAD s 1 COUNT 0", R"(["events", [], "version", 3])"},
                  {"EREAD new 1", R"(["events", [], "version", 0])"}});
    speak(client, {{"EXISTS new", "0"}, {"EAPPEND s any d paid 7", "4"}, {"XLEN s", "4"}});
}

TEST(Events, ARepeatSucceedsWhateverVersionItExpects) {
    Client client;
    speak(client, {{"EAPPEND s 0 a t 1 b t 2", "2"},
                   {"EAPPEND s 2 c t 3", "3"},
                   {"EAPPEND s 0 a t 1 b t 2", "2"},
                   {"EAPPEND s 3 a t 1 b t 2", "2"},
                   {"EAPPEND s ANY c t 3", "3"}});
    for (const char* events : {"a t 9", "a u 1", "c t 3 d t 4", "d t 4 c t 3", "a t 1 c t 3"}) {
        expect_parts(client, {{std::string("EAPPEND s 3 ") + events, "MISMATCH the id"}});
    }
    speak(client, {{"XLEN s", "3"}});
}

TEST(Events, BadWordsAreNamedAndChangeNothing) {
    Client client;
    expect_parts(client, {{"EAPPEND s -1 a t 1", "'-1' is no version"},
                          {"EAPPEND s 0 a t 1 b", "each as: id type data"},
                          {"EAPPEND s 0 a t 1 a t 2", "two events have the id 'a'"},
                          {"EAPPEND s 0 a t 1 '' t 2", "event 2 does not fit"},
                          {"EAPPEND s 0 a t " + std::string(65537, 'd'), "at most 65536"},
                          {"EREAD s 0", "a version from 1"},
                          {"EREAD s 1 COUNT 1001", "from 0 to 1000"},
                          {"EXISTS s", "0"},
                          {"XADD plain 1-0 f v", "1-0"},
                          {"EAPPEND plain 1 a t 1", "WRONGTYPE this is a stream of XADD"},
                          {"SET text 1", "OK"},
                          {"EAPPEND text 0 a t 1", "WRONGTYPE"}});
}

TEST(Events, RangesAndConsumerGroupsSeeOnlyTheEvents) {
    Client client;
    expect_parts(client,
                 {{"EAPPEND s 0 z t 1 y t 2", "2"},
                  {"XRANGE s 2 +", R"([["2-0", ["id", "y", "type", "t", "data", "2", "time", ")"},
                  {"XREAD STREAMS s 1", R"([["s", [["2-0")"},
                  {"XGROUP CREATE s g 0", "OK"},
                  {"XREADGROUP GROUP g c COUNT 1 STREAMS s >", R"([["s", [["1-0")"},
                  {"XACK s g 1-0", "1"},
                  {"XINFO GROUPS s", R"("entries-read", 1, "lag", 1)"},
                  {"EAPPEND s 2 x t 3", "3"},
                  {"XREADGROUP GROUP g c STREAMS s >", R"([["s", [["2-0")"}});
}

TEST(Events, NoOtherWriteChangesThemOrTakesTheVersionAway) {
    Client client;
    speak(client, {{"EAPPEND s 0 a t 1", "1"}, {"COPY s old", "1"}, {"EAPPEND s 1 b t 2", "2"}});
    client.run({{"SADD", "set", "1"}, {"ZADD", "z", "1", "m"}, {"SET", "text", "1"}});
    const std::string older = client.value("DUMP old").text;
    for (const char* state : {"with its events", "after DEL"}) {
        const std::string before = client.value("DUMP s").text;
        for (const char* line : {"XADD s * f v",
                                 "XDEL s 2-0",
                                 "XTRIM s MAXLEN 0",
                                 "XSETID s 9-0",
                                 "EXPIRE s 100",
                                 "PEXPIREAT s 1",
                                 "SET s 1",
                                 "SETEX s 1 1",
                                 "MSET other 1 s 1",
                                 "RENAME s other",
                                 "RENAME old s",
                                 "RENAME text s",
                                 "COPY old s REPLACE",
                                 "SUNIONSTORE s set",
                                 "SINTERSTORE s none",
                                 "ZUNIONSTORE s 1 z",
                                 "ZRANGESTORE s z 0 -1",
                                 "SORT set STORE s",
                                 "BITOP NOT s text",
                                 R"lua(EVAL sha 0 "redis.pcall('set', 's', 1)")lua"}) {
            const std::string said = client.ask(line);
            EXPECT_TRUE(said.contains("an event stream keeps")) << line << ": " << said;
        }
        EXPECT_TRUE(client.ask_in_words({"RESTORE", "s", "0", older, "REPLACE"})
                        .contains("an event stream keeps"));
        EXPECT_EQ(client.value("DUMP s").text, before) << state;
        speak(client, {{"EXISTS other", "0"}, {"TTL s", "-1"}, {"EXISTS old text", "2"}});
        client.ask("DEL s");
    }
    EXPECT_TRUE(client.ask_in_words({"RESTORE", "other", "100", older}).contains("stream keeps"));
}

TEST(Events, DelKeepsTheVersion) {
    for (const int events : {2, 1000}) {  // The sweep of a large stream is left for later.
        Client client;
        Client::Words append{"EAPPEND", "s", "0"};
        for (int i = 0; i < events; ++i) {
            append.insert(append.end(), {std::to_string(i), "t", std::string(500, 'd')});
        }
        const std::string version = std::to_string(events);
        EXPECT_EQ(client.ask_in_words(append), version);
        speak(client, {{"DEL s", "1"}, {"UNLINK s", "0"}, {"XLEN s", "0"}, {"TYPE s", "stream"}});
        expect_parts(client, {{"EAPPEND s 0 new t 1", "at version " + version + ", not 0"}});
        const auto replies = client.run({{"EAPPEND", "s", version, "0", "t", "1"},
                                         {"DEL", "s"},
                                         {"EAPPEND", "s", "ANY", "0", "t", "2"}});
        EXPECT_EQ(replies.back().integer, events + 2);
        speak(client, {{"XLEN s", "1"}});
    }
}

TEST(Events, ACopyMayReplaceAndRemoveThem) {
    Client client;
    speak(client, {{"EAPPEND s 0 a t 1", "1"}});
    const model::Change first =
        *piece_in({.answer = model::MaybeBytes(client.raw({"readpiece", "s", ""}))}, "s")->change;
    speak(client, {{"EAPPEND s 1 b t 2", "2"}});
    client.raw(write_piece(first));
    speak(client, {{"XLEN s", "1"}, {"EAPPEND s 0 a t 1", "1"}, {"EAPPEND s 1 b t 3", "2"}});
    client.raw(write_piece({.key = "s", .event = "del", .is_whole = true}));
    speak(client, {{"EXISTS s", "0"}});
}

// ---- Folds

constexpr lua::Script kCounts{
    .sha = "1",
    .code = "redis.register_function('n', function(n, event) return (n or 0) + event.data end)",
    .function = "n"};

Fold slice_of(Client& client, const Fold& fold) {
    const model::Op op = fold_slice("s", kCounts, fold);
    return *fold_in({.answer = model::MaybeBytes(client.raw(words_of(op)))});
}

void append_ones(Client& client, const std::string& name, int events) {
    Client::Words append{"EAPPEND", "s", "ANY"};
    for (int i = 0; i < events; ++i) {
        append.insert(append.end(), {name + std::to_string(i), "t", "1"});
    }
    client.ask_in_words(append);
}

TEST(Events, AFoldEndsAtTheVersionThatItFirstSaw) {
    Client client;
    append_ones(client, "a", 1000);
    append_ones(client, "b", 5);
    const Fold first = slice_of(client, {});
    EXPECT_TRUE(first.is_to_be_saved() && !first.is_done());
    append_ones(client, "c", 5);
    const Fold second = slice_of(client, first);
    EXPECT_TRUE(second.is_done() && !second.is_to_be_saved());
    EXPECT_EQ(second.state, "1005");
}

// As after a failover with loss, the versions are the same and the events are not.
TEST(Events, AFoldOfOtherEventsBeginsAgainAndIsNotSaved) {
    Client lost;
    append_ones(lost, "a", 1000);
    append_ones(lost, "b", 1);
    Fold stale = slice_of(lost, {});
    stale.state = "-1";
    Client client;
    client.wait(std::chrono::seconds(1));
    append_ones(client, "c", 1000);
    append_ones(client, "d", 1);
    const model::Op save = save_state("s", kCounts, stale);
    EXPECT_TRUE(client.ask_in_words(words_of(save)).contains("no longer"));
    EXPECT_EQ(slice_of(client, stale).state, "1000");
}

// ---- Archives

void save_states(Client& client) {
    for (Fold fold; !fold.is_done();) {
        fold = slice_of(client, fold);
        if (fold.is_to_be_saved()) {
            client.raw(words_of(save_state("s", kCounts, fold)));
        }
    }
}

std::string next_pack(Client& client, const std::string& words) {
    return client.value("EPACK s " + words).items.at(9).text;
}

// Returns the pack that it has archived.
std::string archive(Client& client, int version, const std::string& force = "") {
    const std::string pack = next_pack(client, std::to_string(version) + force);
    const std::string last = std::to_string(decode_pack(pack).value().last);
    const std::string line = "EARCHIVE s " + last + " " + name_of_pack(pack) + force;
    speak(client, {{line, last}, {line, last}});
    return pack;
}

std::string said_to_fold(Client& client, const lua::Script& reducer, const Fold& fold) {
    return client.ask_in_words(words_of(fold_slice("s", reducer, fold)));
}

TEST(Events, WhatNeedsArchivedOnesIsToldAndAllElseGoesOn) {
    Client client;
    append_ones(client, "a", 1000);
    append_ones(client, "b", 5);
    expect_parts(client, {{"EPACK s 2000", "no reducer has saved a state"}});
    save_states(client);
    expect_parts(client, {{"EPACK s 2000", R"("until", 1000, "reason", "the reducer 'n' has)"}});
    archive(client, 2000);
    EXPECT_EQ(slice_of(client, {}).state, "1005");
    lua::Script changed = kCounts;
    changed.sha = "2";
    EXPECT_TRUE(said_to_fold(client, changed, {}).contains("ARCHIVED"));
    EXPECT_TRUE(said_to_fold(client, kCounts, {.until = {1}}).contains("ARCHIVED"));
    speak(client, {{"XLEN s", "5"}, {"EAPPEND s 0 a6 t 1 a7 t 1", "8"}});
    expect_parts(client, {{"EAPPEND s 0 a6 t 2", "MISMATCH"},
                          {"EREAD s 1000", "`distkv stream recall` brings back"},
                          {"EREAD s 1001", R"("id", "b0")"},
                          {"EREAD s 1 COUNT 0", R"("version", 1005)"},
                          {"XREAD STREAMS s 999", "ARCHIVED"},
                          {"XREAD STREAMS s 1000", "1001-0"},
                          {"XGROUP CREATE s late 0", "OK"},
                          {"XREADGROUP GROUP late c STREAMS s >", "ARCHIVED"},
                          {"DEL s", "1"},
                          {"EREAD s 1", R"(["events", [], "version", 1005])"}});
}

TEST(Events, NoneIsArchivedBeforeEachGroupHasAcknowledgedIt) {
    Client client;
    append_ones(client, "a", 9);
    const std::string all = "EARCHIVE s 9 " + name_of_pack(next_pack(client, "9 FORCE"));
    expect_parts(client, {{all, "version 1 must stay: no reducer"},
                          {"XGROUP CREATE s g 5", "OK"},
                          {all + " FORCE", "version 6 must stay: the consumer group 'g'"},
                          {"XREADGROUP GROUP g c STREAMS s >", "9-0"},
                          {"XACK s g 6 7 9", "3"},
                          {all + " FORCE", "version 8 must stay"},
                          {"XACK s g 8", "1"},
                          {all + " FORCE", "9"},
                          {"EAPPEND s 9 b t 1", "10"},
                          {"XINFO GROUPS s", R"("lag", 1)"}});
}

TEST(Events, OnlyTheirOwnPacksTakeThemAwayAndBringThemBack) {
    Client client;
    for (int i = 0; i < 12; ++i) {
        client.ask_in_words(
            {"EAPPEND", "s", "ANY", std::to_string(i), "t", std::string(65536, 'd')});
    }
    const std::string before = client.ask("XINFO STREAM s FULL COUNT 0");
    expect_parts(client, {{"EARCHIVE s 3 " + name_of_pack("other") + " FORCE", "MISMATCH"},
                          {"EARCHIVE s 0 '' FORCE", "MISMATCH"},
                          {"EPACK s -1", "use EPACK"},
                          {"EPACK none 1", "NOTFOUND"}});
    const std::string first = archive(client, 12, " FORCE");
    const std::string second = archive(client, 12, " FORCE");
    const auto facts = [&client] {
        const model::MaybeBytes piece = client.raw({"readpiece", "s", ""});
        return archived_version_in(*piece_in({.answer = piece}, "s")->change);
    };
    EXPECT_EQ(facts(), 12);
    std::string forged = second;
    forged[forged.size() - 100] = 'f';
    for (const std::string& pack : {first, forged, std::string("junk")}) {
        EXPECT_TRUE(client.ask_in_words({"ERECALL", "s", pack}).contains("MISMATCH"));
    }
    for (const auto& [pack, left] : {std::pair(second, "8"), {second, "8"}, {first, "0"}}) {
        EXPECT_EQ(client.ask_in_words({"ERECALL", "s", pack}), left);
    }
    EXPECT_EQ(facts(), 0);
    EXPECT_TRUE(client.ask("XINFO STREAM s FULL COUNT 0") == before);
}

TEST(Events, TheStoredFormOfAnArchiveStaysAsItIs) {
    using namespace std::string_literals;
    Client client;
    speak(client, {{"EAPPEND s 0 a t d", "1"}});
    const std::string pack = archive(client, 1, " FORCE");
    EXPECT_EQ(pack,
              "\1\0\0\0\1\1\67\1\2id\1a\4type\1t\4data\1d\4time\0352027-01-15T08:00:00.001000Z+0"s);
    std::string stored;
    for (const auto& [field, cell] : client.stored("s").all()) {
        stored += field.tag == crdt::Tag::kStreamPart ? cell.value : "";
    }
    EXPECT_EQ(base::hex(stored.substr(0, 10)), "0101fe0745c1e9bd4db3");
    EXPECT_TRUE(stored.ends_with("\1\67\100" + name_of_pack(pack)));
}

TEST(Events, TheStoredFormStaysAsItIs) {
    Client client;
    speak(client, {{"EAPPEND s 0 a t d", "1"}});
    std::string stored;
    for (const auto& [field, cell] : client.stored("s").all()) {
        if (field.tag == crdt::Tag::kStreamPart) {
            stored += field.element + "=" + cell.value + ";";
        }
    }
    using namespace std::string_literals;
    EXPECT_EQ(stored, "ia=\1\1;m=\1"s + std::string(42, '\0') + ";x" + EntryId{.ms = 1}.bytes() +
                          "=\1\2id\1a\4type\1t\4data\1d\4time\0352027-01-15T08:00:00.001000Z+0;");
}

}  // namespace
}  // namespace distkv::commands
