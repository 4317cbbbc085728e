// PUBLISH and SPUBLISH are writes: a message is a part of the log entry of its request.
#include "commands/families.h"
#include "commands/workspace.h"

namespace distkv::commands {

using model::Event;
using namespace flag;

namespace {

std::int64_t receivers_of(const Invocation& call, bool is_sharded) {
    using Kind = model::Audience::Kind;
    const ByteView channel = call.words[1];
    std::uint64_t count = 0;
    for (const auto& [kind, name, clients] : call.audiences) {
        if ((kind == Kind::kShard) == is_sharded &&
            (kind == Kind::kPattern ? matches(name, channel) : name == channel)) {
            count += clients;
        }
    }
    return static_cast<std::int64_t>(count);
}

// Only a client's node knows its subscribers, but PUBLISH must reply with their number. So the node
// appends that number as a fourth word. For a script it cannot know the channel in advance, and
// sends all its subscriptions along as *audiences*.
template <Event::Kind Kind>
Result<void> publish(Invocation& call) {
    if (call.words[1].size() > base::limits::kKeyBytesMax ||
        call.words[2].size() > base::limits::kValueBytesMax) {
        return refuse(
            "ERR the channel name exceeds the key size limit, or the message the value size limit");
    }
    const std::int64_t receivers = call.words.size() > 3
                                       ? TRY(integer_in(call.words[3]))
                                       : receivers_of(call, Kind == Event::Kind::kShardPublished);
    TRY(call.keys.publish({Kind, Bytes(call.words[1]), Bytes(call.words[2])}));
    call.out.integer(receivers);
    return {};
}

// For scripts. A node answers its clients itself.
template <model::Audience::Kind Kind>
Result<void> count_subscribers(Invocation& call) {
    TRY(call.keys.count_walked((call.words.size() - 2) * (1 + call.audiences.size() / 64)));
    call.out.array(2 * (call.words.size() - 2));
    for (const ByteView channel : call.words.subspan(2)) {
        const auto found = std::ranges::find_if(call.audiences, [&](const model::Audience& each) {
            return each.kind == Kind && each.name == channel;
        });
        call.out.bulk(channel);
        call.out.integer(found == call.audiences.end() ? 0
                                                       : static_cast<std::int64_t>(found->clients));
    }
    return {};
}

}  // namespace

constinit const Family kPublishCommands = {
    {"publish", -3, kWrite, kNoKeys, "pubsub", "2.0.0",
     "Publishes a message; returns the number of receivers on this node.",
     publish<Event::Kind::kPublished>},
    {"pubsub", -2, 0, kNoKeys, "pubsub", "2.8.0",
     "A container for commands about this node's subscribers.", Container{}},
    {"pubsub|numsub", -2, 0, kNoKeys, "pubsub", "2.8.0", "Counts the subscribers of channels.",
     count_subscribers<model::Audience::Kind::kChannel>},
    {"pubsub|shardnumsub", -2, 0, kNoKeys, "pubsub", "7.0.0",
     "Counts the subscribers of shard channels.", count_subscribers<model::Audience::Kind::kShard>},
    {"spublish", -3, kWrite, kNoKeys, "pubsub", "7.0.0", "Publishes a message to a shard channel.",
     publish<Event::Kind::kShardPublished>},
};

}  // namespace distkv::commands
