#include "model/request.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/limits.h"
#include "model/fields.h"

namespace distkv::model {

using base::Bytes;
using base::Errc;
using base::fail;
using base::Result;
namespace limits = base::limits;

namespace {

constexpr std::uint8_t kRepeated = 8;  // Among the flags of a request.

template <class Choice>
void encode_choice(base::Encoder& out, Choice choice) {
    out.fixed(static_cast<std::uint8_t>(choice));
}

bool is_timed(Lifetime::Kind kind) {
    return kind == Lifetime::Kind::kFor || kind == Lifetime::Kind::kUntil;
}

void encode_lifetime(base::Encoder& out, const Lifetime& lifetime) {
    encode_choice(out, lifetime.kind);
    if (is_timed(lifetime.kind)) {
        out.signed_varint(lifetime.ms);
    }
}

Result<Lifetime> decode_lifetime(Fields& in) {
    Lifetime lifetime{.kind = TRY(in.choice("kind of lifetime", Lifetime::Kind::kUntil)), .ms = 0};
    if (is_timed(lifetime.kind)) {
        lifetime.ms = TRY(in.signed_varint("lifetime"));
    }
    return lifetime;
}

// Encodes the fields that follow the byte of each action.
class ActionEncoder {
public:
    explicit ActionEncoder(base::Encoder& out) : out_(out) {}

    void operator()(const Get&) {}
    void operator()(const GetLength&) {}
    void operator()(const GetRange& action) {
        out_.signed_varint(action.from);
        out_.signed_varint(action.to);
    }
    void operator()(const Look&) {}
    void operator()(const Set& action) {
        out_.bytes(action.value);
        encode_choice(out_, action.when);
        if (action.when == Set::When::kEquals) {
            out_.bytes(action.equals);
        }
        encode_lifetime(out_, action.lifetime);
        encode_choice(out_, action.wants_old);
    }
    void operator()(const Append& action) { out_.bytes(action.tail); }
    void operator()(const SetRange& action) {
        out_.varint(action.offset);
        out_.bytes(action.part);
    }
    void operator()(const Increment& action) { out_.signed_varint(action.by); }
    void operator()(const IncrementReal& action) { out_.bytes(action.by); }
    void operator()(const GetAndRemove&) {}
    void operator()(const GetAndExpire& action) { encode_lifetime(out_, action.lifetime); }
    void operator()(const Remove&) {}
    void operator()(const Expire& action) {
        encode_lifetime(out_, action.lifetime);
        encode_choice(out_, action.when);
    }
    void operator()(const Reap&) {}
    void operator()(const GetTimeLeft&) {}
    void operator()(const Call& action) {
        for (const bool flag :
             {action.writes, action.needs_room, action.is_wide, action.speaks_resp3}) {
            encode_choice(out_, flag);
        }
        out_.varint(action.words.size());
        for (const Bytes& word : action.words) {
            out_.bytes(word);
        }
    }

private:
    base::Encoder& out_;
};

// The inverse: fills in the action that the byte named.
class ActionDecoder {
public:
    explicit ActionDecoder(Fields& in) : in_(in) {}

    Result<void> operator()(Get&) { return {}; }
    Result<void> operator()(GetLength&) { return {}; }
    Result<void> operator()(GetRange& action) {
        action.from = TRY(in_.signed_varint("from"));
        action.to = TRY(in_.signed_varint("to"));
        return {};
    }
    Result<void> operator()(Look&) { return {}; }
    Result<void> operator()(Set& action) {
        action.value = TRY(in_.bytes("value", limits::kValueBytesMax));
        action.when = TRY(in_.choice("when", Set::When::kEquals));
        if (action.when == Set::When::kEquals) {
            action.equals = TRY(in_.bytes("equals", limits::kValueBytesMax));
        }
        action.lifetime = TRY(decode_lifetime(in_));
        action.wants_old = TRY(in_.flag("wants old"));
        return {};
    }
    Result<void> operator()(Append& action) {
        action.tail = TRY(in_.bytes("tail", limits::kValueBytesMax));
        return {};
    }
    Result<void> operator()(SetRange& action) {
        action.offset = TRY(in_.varint("offset"));
        action.part = TRY(in_.bytes("part", limits::kValueBytesMax));
        return {};
    }
    Result<void> operator()(Increment& action) {
        action.by = TRY(in_.signed_varint("by"));
        return {};
    }
    Result<void> operator()(IncrementReal& action) {
        action.by = TRY(in_.bytes("by", limits::kValueBytesMax));
        return {};
    }
    Result<void> operator()(GetAndRemove&) { return {}; }
    Result<void> operator()(GetAndExpire& action) {
        action.lifetime = TRY(decode_lifetime(in_));
        return {};
    }
    Result<void> operator()(Remove&) { return {}; }
    Result<void> operator()(Expire& action) {
        action.lifetime = TRY(decode_lifetime(in_));
        action.when = TRY(in_.choice("when", Expire::When::kHasOneAndLess));
        return {};
    }
    Result<void> operator()(Reap&) { return {}; }
    Result<void> operator()(GetTimeLeft&) { return {}; }
    Result<void> operator()(Call& action) {
        action.writes = TRY(in_.flag("writes"));
        action.needs_room = TRY(in_.flag("needs room"));
        action.is_wide = TRY(in_.flag("is wide"));
        action.speaks_resp3 = TRY(in_.flag("speaks RESP3"));
        for (std::uint64_t left = TRY(in_.count("words", limits::kRespArgumentsMax)); left > 0;
             --left) {
            action.words.push_back(TRY(in_.bytes("word", limits::kRequestBytesMax)));
        }
        return {};
    }

private:
    Fields& in_;
};

template <std::size_t... Indices>
Action action_of(std::size_t index, std::index_sequence<Indices...>) {
    Action action;
    static_cast<void>(((index == Indices && (action.emplace<Indices>(), true)) || ...));
    return action;
}

constexpr std::size_t kActions = std::variant_size_v<Action>;

Result<Op> decode_op(Fields& in) {
    Op op{.key = TRY(in.bytes("key", limits::kKeyBytesMax)), .action = {}};
    const std::uint8_t index = TRY(in.byte("action", kActions - 1));
    op.action = action_of(index, std::make_index_sequence<kActions>());
    auto decoded = std::visit(ActionDecoder(in), op.action);
    if (!decoded) {
        auto& detail = decoded.error().detail;
        detail.insert(0, std::string(name_of(op.action)) + ": ");
        return std::unexpected(std::move(decoded).error());
    }
    return op;
}

Result<Watched> decode_watched(Fields& in) {
    Bytes key = TRY(in.bytes("key", limits::kKeyBytesMax));
    return Watched{.key = std::move(key), .version = TRY(in.dot("version"))};
}

// The parts of an action that may be long.
std::pair<base::ByteView, base::ByteView> bytes_of(const Action& action) {
    if (const auto* const set = std::get_if<Set>(&action)) {
        const bool compares = set->when == Set::When::kEquals;
        return {set->value, compares ? base::ByteView(set->equals) : base::ByteView()};
    }
    if (const auto* const append = std::get_if<Append>(&action)) {
        return {append->tail, {}};
    }
    if (const auto* const range = std::get_if<SetRange>(&action)) {
        return {range->part, {}};
    }
    if (const auto* const real = std::get_if<IncrementReal>(&action)) {
        return {real->by, {}};
    }
    return {};
}

std::unexpected<base::Error> too_large(std::string_view what, std::size_t bytes,
                                       std::size_t bytes_max) {
    return fail(Errc::kInvalid, std::string(what) + " of " + std::to_string(bytes) +
                                    " bytes; at most " + std::to_string(bytes_max) +
                                    " are allowed");
}

Result<void> check_count(std::string_view what, std::size_t count) {
    if (count > limits::kCommandElementsMax) {
        return fail(Errc::kInvalid,
                    std::to_string(count) + " " + std::string(what) + " in one request; at most " +
                        std::to_string(limits::kCommandElementsMax) + " are allowed");
    }
    return {};
}

// Upper bounds on the encoded size of all fields other than keys and values.
constexpr std::size_t kRequestHeadBytesMax = 128;
constexpr std::size_t kPartHeadBytesMax = 64;

}  // namespace

bool Request::has_call() const {
    return std::ranges::any_of(
        ops, [](const Op& op) { return std::holds_alternative<Call>(op.action); });
}

bool Request::writes() const {
    return clears ||
           std::ranges::any_of(ops, [](const Op& op) { return model::writes(op.action); });
}

std::size_t bytes_of(const Op& op) {
    const auto [value, equals] = bytes_of(op.action);
    std::size_t bytes = op.key.size() + value.size() + equals.size();
    if (const auto* const call = std::get_if<Call>(&op.action)) {
        for (const Bytes& word : call->words) {
            bytes += sizeof(std::uint32_t) + word.size();
        }
    }
    return bytes;
}

Result<void> check(const Request& request) {
    const Context& context = request.context;
    if (context.keyspace.value == 0 || context.keyspace.value > kKeyspaceIdMax) {
        return fail(Errc::kInvalid,
                    "keyspace " + std::to_string(context.keyspace.value) + " cannot be");
    }
    if (context.as_of && request.writes()) {
        return fail(Errc::kInvalid, "the past can be read, not written");
    }
    if (context.client.name.size() > kClientNameBytesMax) {
        return too_large("a client's name", context.client.name.size(), kClientNameBytesMax);
    }
    if (request.clears &&
        (*request.clears >= SlotId{kSlots} || !request.ops.empty() || !request.watched.empty())) {
        return fail(Errc::kInvalid, "to clear a partition is a request of its own, for a slot");
    }
    TRY(check_count("watched keys", request.watched.size()));
    TRY(check_count("operations", request.ops.size()));
    std::size_t bytes = kRequestHeadBytesMax;
    for (const Watched& watched : request.watched) {
        if (watched.key.size() > limits::kKeyBytesMax) {
            return too_large("a watched key", watched.key.size(), limits::kKeyBytesMax);
        }
        bytes += kPartHeadBytesMax + watched.key.size();
    }
    for (const Op& op : request.ops) {
        if (op.key.size() > limits::kKeyBytesMax) {
            return too_large("a key", op.key.size(), limits::kKeyBytesMax);
        }
        const auto [value, equals] = bytes_of(op.action);
        const std::size_t longest = std::max(value.size(), equals.size());
        if (longest > limits::kValueBytesMax) {
            return too_large("a value", longest, limits::kValueBytesMax);
        }
        bytes += kPartHeadBytesMax + bytes_of(op);
    }
    if (bytes > limits::kRequestBytesMax) {
        return too_large("a request", bytes, limits::kRequestBytesMax);
    }
    return {};
}

Bytes encode(const Request& request, std::uint8_t version) {
    const Context& context = request.context;
    base::Encoder out;
    out.fixed(version);
    out.varint(context.keyspace.value);
    out.varint(request.policy_version);
    encode_choice(out, context.level);
    if (context.level == Level::kBounded) {
        out.varint(context.age_max_ms);
    }
    if (context.level == Level::kSession) {
        context.seen.encode(out);
    }
    if (version >= 2) {
        encode_choice(out, context.as_of.has_value());
        if (context.as_of) {
            context.as_of->encode(out);
        }
        out.bytes(context.client.name);
        out.varint(context.client.region.value);
        out.fixed(static_cast<std::uint8_t>(2 * static_cast<int>(context.write_level) +
                                            (context.explanation != nullptr ? 1 : 0) +
                                            (request.is_repeated ? kRepeated : 0)));
    }
    out.varint(request.id.coordinator);
    out.varint(request.id.incarnation);
    out.varint(request.id.sequence);
    out.varint(request.needs_from);
    out.varint(request.watched.size());
    for (const Watched& watched : request.watched) {
        out.bytes(watched.key);
        watched.version.encode(out);
    }
    out.varint(request.ops.size());
    for (const Op& op : request.ops) {
        out.bytes(op.key);
        out.fixed(static_cast<std::uint8_t>(op.action.index()));
        std::visit(ActionEncoder(out), op.action);
    }
    out.fixed(static_cast<std::uint8_t>(request.clears ? 1 : 0));
    if (request.clears) {
        out.varint(request.clears->value);
    }
    return std::move(out).take();
}

namespace {

Result<Request> decode_head(Fields& in, std::uint8_t version, Explanation* explanation) {
    Request request;
    Context& context = request.context;
    context.keyspace.value = TRY(in.varint("keyspace"));
    request.policy_version = TRY(in.varint("policy version"));
    context.level = TRY(in.choice("level", Level::kSession));
    if (context.level == Level::kBounded) {
        context.age_max_ms = TRY(in.varint("greatest age"));
    }
    if (context.level == Level::kSession) {
        context.seen = TRY(in.stamp("seen"));
    }
    if (version >= 2) {
        if (TRY(in.flag("as of"))) {
            context.as_of = TRY(in.stamp("as of"));
        }
        context.client.name = TRY(in.bytes("client", kClientNameBytesMax));
        context.client.region.value = TRY(in.varint("region"));
        constexpr std::uint8_t kWishesMax = 2 * static_cast<std::uint8_t>(WriteLevel::kStrong) + 1;
        const std::uint8_t flags = TRY(in.byte("flags", kRepeated + kWishesMax));
        const std::uint8_t wishes = flags % kRepeated;
        if (wishes > kWishesMax) {
            return fail(Errc::kCorrupt, "an unknown write level");
        }
        request.is_repeated = flags >= kRepeated;
        context.explanation = wishes % 2 == 1 ? explanation : nullptr;
        context.write_level = static_cast<WriteLevel>(wishes / 2);
    }
    request.id = {.coordinator = TRY(in.varint("coordinator")),
                  .incarnation = TRY(in.varint("incarnation")),
                  .sequence = TRY(in.varint("sequence"))};
    request.needs_from = TRY(in.varint("needs from"));
    if (context.keyspace.value == 0 || context.keyspace.value > kKeyspaceIdMax) {
        return fail(Errc::kCorrupt,
                    "keyspace " + std::to_string(context.keyspace.value) + " cannot be");
    }
    return request;
}

Result<Request> decode_whole(base::ByteView bytes, Explanation* explanation) {
    if (bytes.size() > limits::kRequestBytesMax) {
        return fail(Errc::kCorrupt, std::to_string(bytes.size()) + " bytes; at most " +
                                        std::to_string(limits::kRequestBytesMax) + " are allowed");
    }
    base::Decoder decoder(bytes);
    const std::uint8_t version = TRY(decoder.version(kRequestVersion));
    Fields in(decoder);
    Request request = TRY(decode_head(in, version, explanation));
    const std::uint64_t watched = TRY(in.count("watched keys", limits::kCommandElementsMax));
    for (std::uint64_t i = 0; i < watched; ++i) {
        auto each = decode_watched(in);
        if (!each) {
            return error_in("watched", i, std::move(each).error());
        }
        request.watched.push_back(*std::move(each));
    }
    const std::uint64_t ops = TRY(in.count("operations", limits::kCommandElementsMax));
    for (std::uint64_t i = 0; i < ops; ++i) {
        auto each = decode_op(in);
        if (!each) {
            return error_in("operation", i, std::move(each).error());
        }
        request.ops.push_back(*std::move(each));
    }
    if (TRY(in.flag("clears"))) {
        request.clears = SlotId{TRY(in.varint("slot"))};
        if (const auto fine = check(request); !fine) {
            return fail(Errc::kCorrupt, fine.error().detail);
        }
    }
    TRY(decoder.finish());
    return request;
}

}  // namespace

Result<Request> decode_request(base::ByteView bytes, Explanation* explanation) {
    auto request = decode_whole(bytes, explanation);
    if (!request) {
        request.error().detail.insert(0, "a request: ");
    }
    return request;
}

}  // namespace distkv::model
