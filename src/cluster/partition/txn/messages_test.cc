// The formats of transactions: their steps in entries and records, and their calls.
#include "partition/txn/messages.h"

#include <gtest/gtest.h>

#include "crdt/writer.h"
#include "partition/state/entry.h"
#include "partition/state/record.h"

namespace distkv::partition {
namespace {

using namespace std::string_literals;

Intent example_intent() {
    return {.attempt = {1, 2, 3},
            .request = {4, 5, 6},
            .decider = {7},
            .first = {8},
            .last = {{9}, {{1}, 2}},
            .at = {10},
            .keys = {.all = {{"k", true}}, .reap_at_ms = 11},
            .changes = "c"};
}

const Decision kExampleDecision{
    .attempt = {1, 2, 4}, .at = {12}, .owners = {{5}}, .is_strong = true};

Bytes intent_bytes() {
    return "\1\2\3\4\5\6\7"         // TryResult, request, decider.
           "\10\0\0\0\0\0\0\0"      // First.
           "\11\0\0\0\0\0\0\0\1\2"  // Last.
           "\12\0\0\0\0\0\0\0"      // At.
           "\1\1k\1\13\1c"s;        // Keys, changes.
}

TEST(TxnFormats, ARecordEndsWithItsIntentsAndDecisions) {
    Record record;
    record.transactions.apply({.what = kExampleDecision}, {12});
    record.transactions.apply({.what = example_intent()}, {13});
    const Bytes bytes = encode(Record()) + "\2\0\0"s + intent_bytes() +
                        "\0\1\1\2\4\14\0\0\0\0\0\0\0\1\5\1"  // The decision.
                        "\14\0"s;                            // The last commit, no spans.
    EXPECT_EQ(encode(record), bytes);
    const Record decoded = decode_record(bytes).value();
    EXPECT_EQ(decoded, record);
    EXPECT_EQ(*decoded.transactions.intent_on("k"), example_intent());
}

TEST(TxnFormats, AnOutcomeEndsWithItsSteps) {
    const Outcome outcome{.steps = {{.removes = true, .what = example_intent()}}};
    EXPECT_TRUE(encode(outcome).ends_with("\10\0\0\1\1\0"s + intent_bytes()));
    EXPECT_EQ(decode_outcome(encode(outcome), {1}).value(), outcome);
    const Entry entry{.what = Changes{{outcome}}};
    EXPECT_EQ(decode_entry(encode(entry), {1}).value(), entry);
}

TEST(TxnFormats, CallsKeepTheirBytes) {
    const Wanted wanted{.has_core = true, .elements = {{crdt::Tag::kIndex, "n"}}, .whole_up_to = 9};
    const Bytes keys = "\1\1k\1\11\1\x78\1n\0"s;
    const Bytes stamp = "\5\0\0\0\0\0\0\0"s;
    const std::vector<std::pair<decltype(TxnCall::step), Bytes>> steps = {
        {Fetch{{5}, {1, 2, 3}, {{"k", wanted}}, true}, "\1" + stamp + "\1\2\3\1" + keys},
        {Prepare{{1, 2, 3}, {5}, {5}, true, example_intent()},
         "\2\1\2\3" + stamp + stamp + "\1\1" + intent_bytes()},
        {Finish{{5}}, "\3" + stamp},
        {Abort{}, "\4"},
        {Inquire{}, "\5"},
        {FetchPast{{5}, {{"k", wanted}}}, "\6" + stamp + keys}};
    for (const auto& [step, tail] : steps) {
        const TxnCall call{{1}, 2, {3}, {4, 5, 6}, true, step};
        const Bytes bytes = "\1\1\2\3\4\5\6\1" + tail;
        EXPECT_EQ(encode(call), bytes);
        EXPECT_EQ(decode_txn_call(bytes).value(), call);
        for (std::size_t size = 0; size < bytes.size(); ++size) {
            EXPECT_FALSE(decode_txn_call(bytes.substr(0, size)).has_value()) << size;
        }
    }
}

TEST(TxnFormats, CellsAndTrialsSurviveTheWire) {
    const TxnCall call{.attempt = {1, 1, 1},
                       .step = Fetch{.keys = {{"k", {.trials = {{"k", model::Remove{}}}}}}}};
    EXPECT_EQ(decode_txn_call(encode(call)).value(), call);

    const model::VersionVector seen;
    crdt::KeyState cells;
    cells.whole = false;
    cells.put(crdt::set_value(cells, crdt::Tag::kMapField, "f", {{{7}, {{1}, 1}}, seen}, "v"));
    TxnReply reply{.status = TxnReply::Status::kBusy,
                   .at = {1},
                   .fetched = {.hold = {1, 2, 3}, .floor = {4}, .now = {5}, .origin = {{6}, 7}}};
    reply.fetched.keys["k"] = {cells, {{{crdt::Tag::kMapField, "f"}, cells}}, true, {8}};
    EXPECT_EQ(decode_txn_reply(encode(reply)).value(), reply);
}

}  // namespace
}  // namespace distkv::partition
