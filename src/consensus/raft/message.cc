#include "raft/message.h"

namespace distkv::raft {

namespace {

// An index or a term. No real one is this large, and a sum of two must not overflow.
constexpr auto kIndexOrTerm = [](auto& f, auto& number) {
    f.number(number, (std::uint64_t{1} << 62) - 1, "index or term");
};

constexpr auto kIndexAndTerm = [](auto& f, auto& at) {
    kIndexOrTerm(f, at.index);
    kIndexOrTerm(f, at.term);
};

Result<Body> copy_body(ByteView bytes) {
    return Body(Bytes(bytes));
}

void entry_fields(auto& f, auto& entries, Position before, std::uint64_t term_max) {
    f.list(entries, base::kUnbounded, "entry", [&](auto& f, auto& entry) {
        f.derive(entry.index, before.index + 1);
        kIndexOrTerm(f, entry.term);
        f.choice(entry.kind, EntryKind::kNormal, EntryKind::kMembership, "kind");
        f.check(before.term <= entry.term && entry.term <= term_max,
                "its term goes back, or beyond that of the message");
        f.nested(entry.body, base::kUnbounded, copy_body,
                 [](const Body& body) { return body.view(); });
        if (f.is_reading() && entry.kind == EntryKind::kMembership) {
            f.check(Membership::decode(entry.body.view()));
        }
        before = entry.position();
    });
}

constexpr std::uint8_t kVersion = 1;

}  // namespace

std::string_view name_of(MessageKind kind) {
    static constexpr std::string_view kNames[] = {
        "pre-vote",  "pre-vote answer",  "vote",     "vote answer", "append",      "append answer",
        "heartbeat", "heartbeat answer", "transfer", "read",        "read answer", "sleep",
        "wake"};
    static_assert(std::size(kNames) == kMessageKindMax);
    const auto number = static_cast<std::size_t>(kind);
    CHECK(number >= 1 && number <= kMessageKindMax);
    return kNames[number - 1];
}

std::size_t cost_of(const Message& message) {
    constexpr std::size_t kFixed = 64;
    std::size_t bytes = kFixed;
    for (const Entry& entry : message.entries) {
        bytes += cost_of(entry);
    }
    return bytes;
}

// byte    version, 1
// byte    kind
// varint  from, varint to, varint term
// varint  parts: one bit for each that follows, in this order
//         1 at: varint index, varint term      2 commit: varint
//         4 entries (see below)                8 hint: as at
//         16 read_id: varint                  32 context: 8 bytes
//         64 sent_at: 8 bytes, nanoseconds   128 lease: varint, nanoseconds
//         256 ceiling: 8 bytes               512 held_by_all: varint
//         1024 rejected, 2048 forgot, 4096 forced: nothing follows
// entries: varint count, then of each: varint term, byte kind, bytes body. Their indices follow
// at.index.
void fields(auto& f, base::Like<Message> auto& m) {
    const auto fixed = [](auto& f, auto& word) { f.fixed(word); };
    f.version(1);
    f.choice(m.kind, MessageKind::kPreVote, MessageKind{kMessageKindMax}, "kind");
    f(m.from, m.to);
    f.check(m.from != kNobody && m.to != kNobody, "it has no sender or no receiver");
    kIndexOrTerm(f, m.term);
    f.sparse([&](auto part) {
        part(m.at, kIndexAndTerm);
        part(m.commit, kIndexOrTerm);
        part(m.entries, [&m](auto& f, auto& entries) { entry_fields(f, entries, m.at, m.term); });
        part(m.hint, kIndexAndTerm);
        part(m.read_id);
        part(m.context, fixed);
        part(m.sent_at, fixed);
        part(m.lease, [](auto& f, auto& lease) { f.number(lease, INT64_MAX, "lease"); });
        part(m.ceiling);
        part(m.held_by_all);
        part(m.rejected);
        part(m.forgot);
        part(m.forced);
    });
}

void encode(const Message& m, base::Encoder& out) {
    base::write_fields(out, m);
}

Result<Message> decode_message(base::Decoder& in) {
    return base::read_fields<Message>(in, "a raft message");
}

// ---- An entry as a record of the shared log

Bytes encode_for_log(const Entry& entry) {
    base::Encoder out(sizeof kVersion + sizeof entry.kind + entry.body.size());
    out.fixed(kVersion);
    out.fixed(static_cast<std::uint8_t>(entry.kind));
    out.raw(entry.body.view());
    return std::move(out).take();
}

Result<Entry> decode_from_log(Position position, ByteView record_body) {
    base::Decoder in(record_body);
    static_cast<void>(TRY(in.version(kVersion)));
    const auto kind = TRY(in.fixed<std::uint8_t>());
    if (kind < 1 || kind > static_cast<std::uint8_t>(EntryKind::kMembership)) {
        return fail(Errc::kCorrupt, "entry {} is of kind {}; known are 1 to 3", position.index,
                    kind);
    }
    return Entry{position.index, position.term, static_cast<EntryKind>(kind),
                 Body(Bytes(in.rest()))};
}

}  // namespace distkv::raft
