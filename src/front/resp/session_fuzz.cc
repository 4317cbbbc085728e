// A client sends arbitrary bytes, in pieces whose size the first byte sets. However the input is
// split, every request gets one valid RESP reply, and the unsent output stays bounded.
#include "resp/session.h"

#include "commands/words.h"
#include "memory_cluster/any_cluster_test.h"
#include "wire/resp/resp_reply.h"

namespace distkv::resp {
namespace {

// One reply may exceed the limit: an echo of the input, or the description of all commands.
constexpr std::size_t kWriteBytesMax = RespSession::kRepliesBytesMax + (std::size_t{1} << 20);

Bytes answered(ByteView input, std::size_t piece) {
    memory_cluster::EmptyWorld world;
    memory_cluster::AnyCluster cluster(world);
    RespService service(world, cluster);
    memory_cluster::Recorded stream(input, piece, kWriteBytesMax);
    RespSession session(service, stream);
    world::Scope scope(world.scheduler());
    scope.spawn("session", session.run());
    world.run();
    CHECK(scope.size() == 0);  // The input ends, so the session must end too.

    wire::RespReplyDecoder decoder;
    decoder.feed(stream.output);
    std::uint64_t replies = 0;
    for (;;) {
        const auto reply = decoder.next();
        CHECK(reply.has_value());
        if (!reply->has_value()) {
            break;
        }
        ++replies;
    }
    CHECK(decoder.idle());
    CHECK(replies >= service.counters().commands);
    CHECK(replies <= service.counters().commands + service.counters().protocol_errors ||
          stream.output.contains("subscribe\r\n"));
    return std::move(stream.output);
}

}  // namespace
}  // namespace distkv::resp

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) {
        return 0;
    }
    const distkv::base::ByteView input(reinterpret_cast<const char*>(data) + 1, size - 1);
    const std::string words = distkv::commands::lower_case(input);
    // After these, replies come late, never, or unasked.
    for (const char* const name : {"monitor", "pause", "reply", "shutdown"}) {
        if (words.contains(name)) {
            return 0;
        }
    }
    const auto whole = distkv::resp::answered(input, input.size());
    const auto cut = distkv::resp::answered(input, std::size_t{data[0]} + 1);
    // The reported durations and bytes depend on which commands arrived together.
    CHECK(cut == whole || whole.contains("usec=") || whole.contains("total_net_") ||
          words.contains("slowlog") || words.contains("latency"));
    return 0;
}
