// Any bytes decode as a directory or are refused. A decoded directory encodes to the same bytes, is
// consistent, and answers every query.

#include "directory/branch.h"
#include "directory/check.h"
#include "directory/duty.h"
#include "directory/next_change.h"
#include "directory/overview.h"
#include "directory/voters.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    using namespace distkv::directory;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    auto state = State::decode(bytes);
    if (!state) {
        return 0;
    }
    CHECK(state->encode() == bytes);
    const auto always = [](auto) { return true; };
    for (const auto& [node, member] : state->contents().members) {
        for (const Duty& duty : duties_of(*state, node)) {
            CHECK(may_destroy(*state, duty.group, duty.replica) == (duty.task == Task::kDestroy));
        }
    }
    for (const auto& [group, branch] : state->contents().branches) {
        static_cast<void>(next_change(*state, group, founding_membership(branch), always));
    }
    for (const auto& [id, keyspace] : state->contents().keyspaces) {
        CHECK(state->branch_of(id, model::SlotId{model::kSlots - 1}).has_value() ==
              (keyspace.state == KeyspaceState::kLive));
        static_cast<void>(state->apply(DropKeyspace{id}));
        break;
    }
    static_cast<void>(choose_directory_voters(*state, always));
    static_cast<void>(describe(*state, 3));
    const auto wrong = check(state->contents());
    CHECK(wrong.empty(), wrong.front());
    return 0;
}
