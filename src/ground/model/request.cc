#include "model/request.h"

#include "model/hidden.h"
#include "model/slot.h"

namespace distkv::model {

using base::Like;
namespace limits = base::limits;

namespace {

constexpr std::uint8_t kReplayFollows = 1;
constexpr std::uint8_t kRepeated = 8;  // Among the flags of a request.
constexpr std::uint8_t kHasEpoch = 16;
constexpr std::uint8_t kKnowsLoss = 32;

// The parts of an action that may be long.
std::pair<ByteView, ByteView> bytes_of(const Action& action) {
    if (const auto* const set = std::get_if<Set>(&action)) {
        const bool compares = set->when == Set::When::kEquals;
        return {set->value, compares ? ByteView(set->equals) : ByteView()};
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

std::unexpected<Error> too_large(std::string_view what, std::size_t bytes, std::size_t bytes_max) {
    return fail(Errc::kInvalid, "{} of {} bytes; at most {} are allowed", what, bytes, bytes_max);
}

Result<void> check_count(std::string_view what, std::size_t count) {
    if (count > limits::kCommandElementsMax) {
        return fail(Errc::kInvalid, "{} {} in one request; at most {} are allowed", count, what,
                    limits::kCommandElementsMax);
    }
    return {};
}

// Upper bounds on the encoded size of all fields other than keys and values.
constexpr std::size_t kRequestHeadBytesMax = 128;
constexpr std::size_t kPartHeadBytesMax = 64;

}  // namespace

std::unexpected<Error> conflict(std::string_view why) {
    return fail(Errc::kInvalid, "CONFLICT nothing happened, begin the transaction again: {}", why);
}

std::optional<SlotId> Request::slot() const {
    return clears || (ops.empty() && watched.empty()) ? clears : slot_of(first_key());
}

bool Request::writes() const {
    return clears ||
           std::ranges::any_of(ops, [](const Op& op) { return model::writes(op.action); });
}

bool fits(const Reply& reply, const Request& request) {
    if (reply.watched_changed) {
        return !request.watched.empty();
    }
    const std::size_t answers = reply.answers.size();
    return answers == request.ops.size() ||
           (request.is_pipeline && answers > 0 && answers < request.ops.size());
}

std::size_t bytes_of(const Op& op) {
    const auto [value, equals] = bytes_of(op.action);
    std::size_t bytes = op.key.size() + value.size() + equals.size();
    if (const auto* const call = std::get_if<Call>(&op.action)) {
        for (const ByteView word : call->words) {
            bytes += sizeof(std::uint32_t) + word.size();
        }
        bytes += call->rights.size();
        for (const Audience& each : call->audiences) {
            bytes += (2 * sizeof each.clients) + each.name.size();
        }
    }
    return bytes;
}

std::string reply_too_large(std::size_t bytes_max) {
    return "ERR the reply would be larger than " + std::to_string(bytes_max) +
           " bytes (limits.reply, which a small memory.limit lowers, or the user's maxreply); "
           "ask for less at a time";
}

Result<void> check(const Request& request) {
    const Context& context = request.context;
    if (context.keyspace.value == 0 || context.keyspace.value > kKeyspaceIdMax) {
        return fail(Errc::kInvalid, "invalid keyspace id " + to_string(context.keyspace));
    }
    if (context.as_of && request.writes()) {
        return fail(Errc::kInvalid, "a request with an as-of time cannot write");
    }
    if (context.client.name.size() > kClientNameBytesMax) {
        return too_large("a client's name", context.client.name.size(), kClientNameBytesMax);
    }
    if (request.clears &&
        (*request.clears >= SlotId{kSlots} || !request.ops.empty() || !request.watched.empty())) {
        return fail(Errc::kInvalid,
                    "a request that clears a partition must name a slot and nothing else");
    }
    TRY(check_count("watched keys", request.watched.size()));
    TRY(check_count("operations", request.ops.size()));
    std::size_t bytes = kRequestHeadBytesMax;
    for (const Watched& watched : request.watched) {
        if (watched.key.size() > limits::kKeyBytesMax) {
            return too_large("a watched key", watched.key.size(), limits::kKeyBytesMax);
        }
        if (is_hidden(watched.key) && !request.replay) {  // A replay watches all that it opens.
            return reserved_key();
        }
        bytes += kPartHeadBytesMax + watched.key.size();
    }
    for (const Op& op : request.ops) {
        if (op.key.size() > limits::kKeyBytesMax) {
            return too_large("a key", op.key.size(), limits::kKeyBytesMax);
        }
        if (is_hidden(op.key) && !std::holds_alternative<Reap>(op.action)) {
            return reserved_key();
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

// ---- Bytes

void fields(auto& f, Like<Lifetime> auto& lifetime) {
    f.choice(lifetime.kind, Lifetime::Kind::kUntil, "kind of lifetime");
    if (lifetime.kind == Lifetime::Kind::kFor || lifetime.kind == Lifetime::Kind::kUntil) {
        f.field(lifetime.ms, "lifetime");
    }
}

void fields(auto& f, Like<GetRange> auto& action) {
    f.field(action.from, "from");
    f.field(action.to, "to");
}

void fields(auto& f, Like<Set> auto& action) {
    f.bytes(action.value, limits::kValueBytesMax, "value");
    f.choice(action.when, Set::When::kEquals, "when");
    if (action.when == Set::When::kEquals) {
        f.bytes(action.equals, limits::kValueBytesMax, "equals");
    }
    f(action.lifetime);
    f.flag(action.wants_old, "wants old");
}

void fields(auto& f, Like<Append> auto& action) {
    f.bytes(action.tail, limits::kValueBytesMax, "tail");
}

void fields(auto& f, Like<SetRange> auto& action) {
    f.field(action.offset, "offset");
    f.bytes(action.part, limits::kValueBytesMax, "part");
}

void fields(auto& f, Like<Increment> auto& action) {
    f.field(action.by, "by");
}

void fields(auto& f, Like<IncrementReal> auto& action) {
    f.bytes(action.by, limits::kValueBytesMax, "by");
}

void fields(auto& /*f*/, Like<Reap> auto& /*action*/) {}

void fields(auto& f, Like<GetAndExpire> auto& action) {
    f(action.lifetime);
}

void fields(auto& f, Like<Expire> auto& action) {
    f(action.lifetime);
    f.choice(action.when, Expire::When::kHasOneAndLess, "when");
}

void fields(auto& f, Like<Call> auto& action) {
    f.flag(action.writes, "writes");
    f.flag(action.needs_room, "needs room");
    f.flag(action.is_wide, "is wide");
    bool has_audiences = !action.audiences.empty();
    bool has_rights = !action.rights.empty();
    f.bits(action.speaks_resp3, has_audiences, action.has_waited, has_rights);
    std::vector<ByteView> words(action.words.begin(), action.words.end());
    f.list(words, limits::kRespArgumentsMax, "word", base::BytesUpTo{limits::kRequestBytesMax});
    if (f.is_reading()) {
        f.derive(action.words, CallWords::of(words));
    }
    if (has_audiences) {
        f.list(action.audiences, limits::kCommandElementsMax, "audience", [](auto& f, auto& each) {
            f.choice(each.kind, Audience::Kind::kShard, "kind");
            f.bytes(each.name, limits::kKeyBytesMax);
            f(each.clients);
        });
        f.check(!action.audiences.empty(), "audiences are announced, and there is none");
    }
    if (has_rights) {
        f.bytes(action.rights, limits::kRequestBytesMax);
        f.check(!action.rights.empty(), "rights are announced, and there are none");
    }
}

void fields(auto& f, Like<Op> auto& op) {
    f.bytes(op.key, limits::kKeyBytesMax, "key");
    f.variant(op.action, 0, "action", [&op](auto& f, auto& action) {
        f(action);
        if (!f.ok()) {
            f.name_error(name_of(op.action));
        }
    });
}

void fields(auto& f, Like<Watched> auto& watched) {
    f.bytes(watched.key, limits::kKeyBytesMax, "key");
    f.field(watched.version, "version");
}

// The reader gives `explanation` to a request that asks for one.
void context_fields(auto& f, Like<Request> auto& request, Explanation* explanation) {
    auto& context = request.context;
    bool has_as_of = context.as_of.has_value();
    bool has_seen = context.seen != Hlc{};
    bool has_snapshot = context.snapshot != Hlc{};
    bool has_moment = context.moment != Hlc{};
    bool has_elsewhere = !context.elsewhere.empty();
    bool has_previous = request.previous_message.has_value();
    f.bits(has_as_of, has_seen, has_snapshot, has_moment, has_elsewhere, context.wants_vector,
           request.is_pipeline, has_previous);
    if (has_elsewhere) {
        f(context.elsewhere);
        f.check(!context.elsewhere.empty(), "timestamps of regions are announced, and none follow");
    }
    if (has_as_of) {
        f.field(f.present(context.as_of), "as of");
    }
    const auto stamp_if = [&f](bool is_there, auto& stamp, const char* name) {
        if (is_there) {
            f.field(stamp, name);
            f.check(stamp != Hlc{}, "a timestamp is announced, and it is zero");
        }
    };
    stamp_if(has_seen, context.seen, "seen");
    stamp_if(has_snapshot, context.snapshot, "snapshot");
    stamp_if(has_moment, context.moment, "moment");
    if (has_previous) {
        auto& previous = f.present(request.previous_message);
        f.number(previous.slot, kSlots - 1, "slot of the previous message");
        f.field(previous.at, "previous message");
    }
    f.bytes(context.client.name, kClientNameBytesMax, "client");
    f.field(context.client.region, "region");
    constexpr int kWishesMax = 2 * static_cast<int>(WriteLevel::kStrong) + 1;
    int flags = 2 * static_cast<int>(context.write_level) +
                (context.explanation != nullptr ? 1 : 0) + (request.is_repeated ? kRepeated : 0) +
                (request.epoch > 0 ? kHasEpoch : 0) + (request.known_loss > 0 ? kKnowsLoss : 0);
    f.choice(flags, kKnowsLoss + kHasEpoch + kRepeated + kWishesMax, "flags");
    const int wishes = flags % kRepeated;
    f.check(wishes <= kWishesMax, "an unknown write level");
    f.derive(context.write_level, static_cast<WriteLevel>(wishes / 2));
    f.derive(context.explanation, wishes % 2 == 1 ? explanation : nullptr);
    f.derive(request.is_repeated, flags % kHasEpoch >= kRepeated);
    if (flags % kKnowsLoss >= kHasEpoch) {
        f.field(request.epoch, "epoch");
        f.check(request.epoch > 0, "epochs begin with 1");
    }
    if (flags >= kKnowsLoss) {
        f.field(request.known_loss, "known loss");
        f.check(request.known_loss > 0, "a loss is announced, and it is zero");
    }
}

void fields(auto& f, Like<Request> auto& request, Explanation* explanation) {
    auto& context = request.context;
    f.version(1);
    f.field(context.keyspace, "keyspace");
    if (context.keyspace.value == 0 || context.keyspace.value > kKeyspaceIdMax) {
        f.refuse("invalid keyspace id " + to_string(context.keyspace));
    }
    f.field(request.policy_version, "policy version");
    f.choice(context.level, kLastLevel, "level");
    if (context.level == Level::kBounded) {
        f.field(context.age_max_ms, "greatest age");
        f.number(context.versions_max, UINT32_MAX, "most versions");
        f.flag(context.shows_seen, "shows what was seen");
    }
    context_fields(f, request, explanation);
    f.field(request.id.coordinator, "coordinator");
    f.field(request.id.incarnation, "incarnation");
    f.field(request.id.sequence, "sequence");
    f.field(request.needs_from, "needs from");
    f.list(request.watched, limits::kCommandElementsMax, "watched");
    f.list(request.ops, limits::kCommandElementsMax, "operation");
    f.maybe(request.clears, "clears");
    if (f.marker(kReplayFollows, request.replay.has_value())) {
        auto& replay = f.present(request.replay);
        f(replay.seed, replay.as_of, replay.digest);
    }
    if (f.is_reading() && request.clears) {
        if (const Result<void> fine = check(request); !fine) {
            f.refuse(fine.error().detail);
        }
    }
}

Bytes encode(const Request& request) {
    base::Encoder out(kRequestHeadBytesMax + (request.ops.empty() ? 0 : bytes_of(request.ops[0])));
    base::write_fields(out, request, base::fields_with(nullptr));
    return std::move(out).take();
}

Result<Request> decode_request(ByteView bytes, Explanation* explanation) {
    if (bytes.size() > limits::kRequestBytesMax) {
        return fail(Errc::kCorrupt, "a request: {} bytes; at most {} are allowed", bytes.size(),
                    limits::kRequestBytesMax);
    }
    return base::from_bytes<Request>(bytes, "a request", base::fields_with(explanation));
}

std::size_t bytes_max_of(const OpReply& answer) {
    constexpr std::size_t kHeadBytesMax = 64;  // Kind, length, version, flag.
    if (const auto* const bytes = std::get_if<MaybeBytes>(&answer.answer)) {
        return kHeadBytesMax + (*bytes ? (*bytes)->size() : 0);
    }
    if (const auto* const error = std::get_if<Error>(&answer.answer)) {
        return kHeadBytesMax + error->detail.size();
    }
    return kHeadBytesMax;
}

void answer_fields(auto& f, Like<MaybeBytes> auto& bytes) {
    f.bytes(f.present(bytes), limits::kValueBytesMax, "bytes");
}

void answer_fields(auto& f, Like<std::int64_t> auto& number) {
    f.field(number, "number");
}

void answer_fields(auto& f, Like<KeyInfo> auto& info) {
    f.field(info.type, "type");
    f.maybe(info.expires_ms, "expires");
}

void answer_fields(auto& f, Like<Error> auto& error) {
    f.choice(error.code, Errc::kFull, "code");
    f.clipped(error.detail, limits::kErrorTextBytesMax, "text");
}

// Kind 0 is the answer without bytes. The alternatives of the variant follow from 1 on.
void fields(auto& f, Like<OpReply> auto& reply) {
    const auto* const bytes = std::get_if<MaybeBytes>(&reply.answer);
    std::size_t kind = bytes != nullptr && !*bytes ? 0 : reply.answer.index() + 1;
    f.choice(kind, std::variant_size_v<decltype(OpReply::answer)>, "kind");
    if (kind > 0) {
        f.alternative(reply.answer, kind - 1, [](auto& f, auto& one) { answer_fields(f, one); });
    }
    f.field(reply.version, "version");
    f.flag(reply.did_nothing, "did nothing");
}

void fields(auto& f, Like<Reply> auto& reply) {
    f.version(1);
    bool has_age = reply.age_us.has_value();
    bool has_regions = reply.replicated_to != 0;
    bool is_transacted = reply.transacted != Hlc{};
    bool is_snapshot = reply.holds_until != Hlc{};
    bool has_vector = !reply.vector.empty();
    f.bits(reply.watched_changed, has_age, has_regions, is_transacted, is_snapshot, has_vector,
           reply.has_published);
    if (has_vector) {
        f(reply.vector);
        f.check(!reply.vector.empty(), "a vector is announced, and it is empty");
    }
    if (is_snapshot) {
        f(reply.holds_until);
        f.check(reply.holds_until != Hlc{}, "a timestamp is announced, and it is zero");
    }
    if (has_age) {
        f.field(f.present(reply.age_us), "age");
    }
    if (has_regions) {
        f.field(reply.replicated_to, "replicated to");
        f.check(reply.replicated_to != 0, "regions are announced, and there is none");
    }
    if (is_transacted) {
        f(reply.transacted);
        f.check(reply.transacted != Hlc{}, "a timestamp is announced, and it is zero");
    }
    f(reply.at);
    f.list(reply.answers, limits::kCommandElementsMax, "answer");
    f.check(!reply.watched_changed || reply.answers.empty(),
            "answers although a watched key changed");
}

Bytes encode(const Reply& reply) {
    constexpr std::size_t kPartBytes = 16;  // The head, or an answer without a value.
    base::Encoder out(kPartBytes * (1 + reply.answers.size()));
    base::write_fields(out, reply);
    return std::move(out).take();
}

Result<Reply> decode_reply(ByteView bytes) {
    if (bytes.size() > limits::kRequestBytesMax) {
        return fail(Errc::kCorrupt, "a reply: {} bytes; at most {} are allowed", bytes.size(),
                    limits::kRequestBytesMax);
    }
    return base::from_bytes<Reply>(bytes, "a reply");
}

}  // namespace distkv::model
