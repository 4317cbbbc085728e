// SUBSCRIBE, PUBLISH, PUBSUB and their kin.
#include "resp/answer.h"
#include "resp/handlers/handlers.h"

namespace distkv::resp::answer {

using Kind = Subscriptions::Kind;

namespace {

constexpr std::size_t kSubscribedBytesMax = std::size_t{32} << 20;  // Per connection.
// Every message is matched against every pattern, which delays all clients of the reactor.
constexpr std::size_t kSubscribedPatternBytesMax = base::Glob::kPiecesAfterStarMax;

// A confirmation is a push, so CLIENT REPLY does not silence it.
void confirm(Turn& turn, Kind kind, std::optional<ByteView> name) {
    const auto& names = turn.client.subscribed.names;
    Bytes push;
    wire::RespWriter out(push, turn.out.version());
    out.push(3);
    out.bulk(lower_case(turn.words[0]));
    name ? out.bulk(*name) : out.null();
    out.integer(kind == Kind::kShard
                    ? std::ssize(names[kind])
                    : std::ssize(names[Kind::kChannel]) + std::ssize(names[Kind::kPattern]));
    turn.client.mute.is_on() ? turn.client.push(push) : turn.out.encoded(push);
}

Kind kind_of_subscription(const Command& command) {
    const ByteView name = command.name;
    if (name == "ssubscribe" || name == "sunsubscribe" || name.starts_with("pubsub|shard")) {
        return Kind::kShard;
    }
    return name == "psubscribe" || name == "punsubscribe" ? Kind::kPattern : Kind::kChannel;
}

const Channels::Subscribers& subscribers_of(const Turn& turn, Kind kind) {
    static const Channels::Subscribers kNobody;
    return keyspace_of(turn) ? turn.service.channels().subscribers(*turn.client.keyspace, kind)
                             : kNobody;
}

}  // namespace

Task<Result<void>> subscribe(Turn& turn) {
    const Kind kind = kind_of_subscription(turn.command);
    std::size_t bytes = turn.client.subscribed.bytes;
    for (const ByteView name : turn.words.subspan(1)) {
        if (kind == Kind::kPattern && name.size() > kSubscribedPatternBytesMax) {
            co_return refuse(
                "ERR the pattern is too long; that of a subscription has at most {} bytes",
                kSubscribedPatternBytesMax);
        }
        bytes += Subscriptions::kBytesOfEach + name.size();
        if (name.size() > base::limits::kKeyBytesMax || bytes > kSubscribedBytesMax) {
            co_return refuse(
                "ERR subscription too large; a channel name has the size limit of a key, and a "
                "connection's subscriptions may take {} bytes in total",
                kSubscribedBytesMax);
        }
    }
    // SUBSCRIBE sends no request to a partition, so only this check notices a dropped keyspace.
    const KeyspaceId chosen = CO_TRY(keyspace_of(turn));
    if (const auto now =
            turn.service.cluster().topology().find_keyspace(turn.client.keyspace->name);
        !now || now->id != chosen) {
        say_failure(turn,
                    now ? Error{Errc::kNotFound, "the keyspace has been dropped"} : now.error(),
                    false);
        co_return Result<void>();
    }
    if (turn.client.subscribed.empty()) {
        CO_TRY(co_await turn.service.channels().prepare(turn.client, turn.service.budget()));
    } else if (turn.client.subscribed.space != Channels::space_of(*turn.client.keyspace)) {
        co_return fail(Errc::kInvalid,
                       "this connection has subscriptions in another keyspace; unsubscribe "
                       "first, or use another connection");
    }
    for (const ByteView name : turn.words.subspan(1)) {
        turn.service.channels().subscribe(turn.client, kind, name);
        confirm(turn, kind, name);
    }
    co_return Result<void>();
}

void unsubscribe(Turn& turn) {
    const Kind kind = kind_of_subscription(turn.command);
    const auto& own = turn.client.subscribed.names[kind];
    std::vector<Bytes> names(turn.words.begin() + 1, turn.words.end());
    if (names.empty()) {
        names.assign(own.begin(), own.end());
    }
    if (names.empty()) {
        confirm(turn, kind, std::nullopt);
    }
    for (const Bytes& name : names) {
        turn.service.channels().unsubscribe(turn.client, kind, name);
        confirm(turn, kind, name);
    }
}

Result<void> pubsub_channels(Turn& turn) {
    const Kind kind = kind_of_subscription(turn.command);
    if (turn.words.size() > 3) {
        return wrong_subcommand_words(turn.words);
    }
    const auto pattern = TRY(base::Glob::parse(turn.words.size() == 2 ? "*" : turn.words[2]));
    std::vector<ByteView> found;
    for (const auto& [name, clients] : subscribers_of(turn, kind)) {
        if (pattern.matches(name)) {
            found.emplace_back(name);
        }
    }
    say_value(turn.out, found);
    return {};
}

void pubsub_numsub(Turn& turn) {
    const Kind kind = kind_of_subscription(turn.command);
    const Channels::Subscribers& all = subscribers_of(turn, kind);
    turn.out.array(2 * (turn.words.size() - 2));
    for (const ByteView name : turn.words.subspan(2)) {
        const auto found = all.find(name);
        turn.out.bulk(name);
        turn.out.integer(found == all.end() ? 0 : std::ssize(found->second));
    }
}

void pubsub_numpat(Turn& turn) {
    turn.out.integer(std::ssize(subscribers_of(turn, Kind::kPattern)));
}

// PUBLISH has no key, so all of a keyspace's go through one partition and keep their order.
Result<void> publish(const Turn& turn, Plan& plan) {
    if (const auto keyspace = keyspace_of(turn); !keyspace) {
        return refuse(error_text(keyspace.error(), false));
    }
    const bool is_sharded = says(turn.words[0], "SPUBLISH");
    const std::string receivers = std::to_string(
        turn.service.channels().receivers(*turn.client.keyspace, is_sharded, turn.words[1]));
    plan.ops.push_back({.key = Bytes(is_sharded ? turn.words[1] : ""),
                        .action = model::Call{
                            .words = {turn.command.name, turn.words[1], turn.words[2], receivers},
                            .writes = true}});
    plan.say = commands::say::encoded;
    return {};
}

}  // namespace distkv::resp::answer
