// Any bytes decode as a command or are refused. A decoded command encodes to the same bytes, and
// leaves a small directory consistent.

#include "directory/check.h"
#include "directory/state.h"

namespace {

using namespace distkv;
using namespace distkv::directory;

MemberInfo info() {
    return {.endpoints = {.peer = "a:1", .resp = "a:2", .http = "a:3"}, .feature_level = 9};
}

State small_directory() {
    State state;
    const auto apply = [&state](const Command& command) {
        CHECK(state.apply(command).has_value());
    };
    apply(Bootstrap{.cluster = ClusterId{1},
                    .name = "c",
                    .region = "r",
                    .incarnation = {{1}},
                    .info = info(),
                    .partitions = 2,
                    .replication_factor = 3});
    apply(Join{.incarnation = {{2}}, .region = "r", .info = info()});
    apply(StartServing{NodeId{2}});
    apply(Join{.incarnation = {{3}}, .region = "r", .info = info()});
    apply(ReportMembers{GroupId{2}, 1, 1, {{ReplicaId{2}, Role::kVoter}}});
    apply(PlaceReplica{GroupId{2}, 1, NodeId{2}, ReplicaId{}});
    return state;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    const auto command = decode_command(bytes);
    if (!command) {
        return 0;
    }
    CHECK(encode(*command) == bytes);
    State empty;
    for (State state : {empty, small_directory()}) {
        const Contents before = state.contents();
        const auto answer = state.apply(*command);
        CHECK((answer && answer->changed) != (state.contents() == before));
        const auto wrong = check(state.contents());
        CHECK(wrong.empty(), wrong.front());
        const Contents once = state.contents();
        const auto again = state.apply(*command);
        CHECK(!answer || !again || !again->changed);
        CHECK((again && again->changed) || state.contents() == once);
    }
    return 0;
}
