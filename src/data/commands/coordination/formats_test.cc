// The bytes that hidden keys keep on the disk.
#include <gtest/gtest.h>

#include "commands/coordination/guard.h"
#include "commands/coordination/sagas.h"
#include "commands/dialogue_test.h"
#include "commands/workspace.h"
#include "model/hidden.h"

namespace distkv::commands {
namespace {

using model::Hidden;

// Returns "element=value" in hexadecimal, for each cell with that tag.
std::string hidden_cells(const Client& client, Hidden kind, crdt::Tag tag = crdt::Tag::kRegister) {
    std::string text;
    for (const auto& [field, cell] : client.stored(model::hidden_key(kind, "n")).all()) {
        text += field.tag == tag ? base::hex(field.element) + "=" + base::hex(cell.value) : "";
    }
    return text;
}

TEST(HiddenFormats, GoldenBytes) {
    EXPECT_EQ(base::hex(model::hidden_key(Hidden::kRunningSaga, "n")), "ffff646973746b763a086e");
    Client client;
    for (const char* const line :
         {"RESERVATION STOCK n 5", "RESERVE n a 2 EX 1", "RESERVE n b 9", "LOCK n 1000 HOLDER h"}) {
        client.ask(line);
    }
    const model::Op op = guarded({.key = "n", .command = "del"}, {{"k", model::Remove{}}}).value();
    EXPECT_EQ(hidden_cells(client, Hidden::kStock), "=0105030200000183a0f1c2b134");
    EXPECT_EQ(hidden_cells(client, Hidden::kReservations, crdt::Tag::kMapField),
              "61=010002eaa7f1c2b134");
    EXPECT_EQ(hidden_cells(client, Hidden::kLock), "=" + base::hex("6651728988fa0002h"));

    WholeKeys none([nothing = crdt::KeyState()](ByteView) { return &nothing; });
    Workspace keys(none);
    keys.begin({0x1000}, {{0x2000}, {{1}, 1}});
    EXPECT_EQ(verdict_of(keys.run(op).value()), Verdict::kRan);
    const crdt::KeyState& use = keys.keys().at(model::hidden_key(Hidden::kIdempotency, "n")).core;
    EXPECT_EQ(base::hex(use.group(crdt::Tag::kRegister).front().cell.value),
              "0110f8922f75ee67aaa41b4bdcfeb2ee2e05"  // Version, digest.
              "000364656c00100000000000000000"        // Rights, command, stamp, repeats, refused.
              "18010000000000000000000102000000000000000000000000");

    const Saga saga{Saga::State::kCompensating, 2, 1, {3}, true, "d", "u", "s", "c", {"r"}};
    EXPECT_EQ(base::hex(encode(saga)),
              "01010201"
              "0300000000000000"
              "01"
              "0164017501730163"
              "010172");
}

}  // namespace
}  // namespace distkv::commands
