#include "partition/entry.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/limits.h"

namespace distkv::partition {

using base::Errc;
using base::Result;

namespace {

enum class Kind : std::uint8_t {
    kOneRequest = 1,
    kConfigure = 2,
    kClear = 3,
    kAudit = 4,
    kChanges = 5,
    kFollowed = 6,
    kCopied = 7,
    kJoined = 8,
    kClosed = 9,
    kTakenBack = 10,
    kBundle = 11,
};

constexpr std::uint8_t kFailure = 0;  // In place of a reply's version byte.
constexpr std::uint8_t kSkipsStandbys = 1;
constexpr std::uint8_t kIsStrong = 2;
constexpr std::uint8_t kHasMessages = 4;
constexpr std::size_t kTextBytesMax = 4096;

void put_kind(base::Encoder& out, Kind kind) {
    out.fixed(static_cast<std::uint8_t>(kind));
}

void encode(const Outcome& outcome, base::Encoder& out) {
    out.varint(outcome.request.coordinator);
    out.varint(outcome.request.incarnation);
    out.varint(outcome.request.sequence);
    out.varint(outcome.needs_from);
    out.bytes(outcome.client.name);
    out.varint(outcome.client.region.value);
    out.bytes(outcome.answer);
    outcome.adds.encode(out);
    outcome.adds.encode_size(out);
    out.nested([&] { storage::encode_change_set(outcome.set, out); });
}

// Each feature level has its own version of change sets.
Result<storage::ChangeSet> decode_set(base::ByteView bytes, std::uint8_t version,
                                      model::SpaceId space) {
    if (!bytes.starts_with(static_cast<char>(version))) {
        return base::fail(Errc::kCorrupt, "a change set of another feature level");
    }
    return storage::decode_change_set(bytes, space);
}

Result<void> decode_outcome(base::Decoder& in, model::SpaceId space, Outcome& outcome) {
    outcome.request = {TRY(in.varint()), TRY(in.varint()), TRY(in.varint())};
    outcome.needs_from = TRY(in.varint());
    outcome.client.name = base::Bytes(TRY(in.bytes(model::kClientNameBytesMax)));
    outcome.client.region.value = TRY(in.varint());
    outcome.answer = base::Bytes(TRY(in.bytes(base::limits::kFrameBytesMax)));
    outcome.adds = TRY(KeyCounts::decode(in));
    TRY(outcome.adds.decode_size(in));
    outcome.set = TRY(
        decode_set(TRY(in.bytes(base::limits::kFrameBytesMax)), storage::kChangeSetVersion, space));
    return {};
}

bool has_hints(const Changes& changes) {
    return std::ranges::any_of(changes.outcomes, [](const Outcome& outcome) {
        return outcome.hints != Hints() || !outcome.messages.empty();
    });
}

void encode_hints(const Changes& changes, base::Encoder& out) {
    for (const Outcome& outcome : changes.outcomes) {
        out.fixed(static_cast<std::uint8_t>((outcome.hints.skips_standbys ? kSkipsStandbys : 0) |
                                            (outcome.hints.is_strong ? kIsStrong : 0) |
                                            (outcome.messages.empty() ? 0 : kHasMessages)));
        out.varint(outcome.hints.increments.size());
        for (const Hints::Increment& increment : outcome.hints.increments) {
            out.varint(increment.place);
            out.signed_varint(increment.by);
            out.signed_varint(increment.sum);
        }
        out.varint(outcome.hints.summaries.size());
        for (const crdt::Summary& summary : outcome.hints.summaries) {
            out.bytes(crdt::encode_summary(summary));
        }
        if (!outcome.messages.empty()) {
            model::encode(outcome.messages, out);
        }
    }
}

Result<void> decode_hints(base::Decoder& in, Changes& changes) {
    for (Outcome& outcome : changes.outcomes) {
        const auto flags = TRY(in.fixed<std::uint8_t>());
        if (flags > (kSkipsStandbys | kIsStrong | kHasMessages)) {
            return base::fail(Errc::kCorrupt, "a request has unknown hints");
        }
        outcome.hints.skips_standbys = (flags & kSkipsStandbys) != 0;
        outcome.hints.is_strong = (flags & kIsStrong) != 0;
        for (std::uint64_t left = TRY(in.varint()); left > 0; --left) {
            outcome.hints.increments.push_back(
                {TRY(in.varint()), TRY(in.signed_varint()), TRY(in.signed_varint())});
        }
        for (std::uint64_t left = TRY(in.varint()); left > 0; --left) {
            outcome.hints.summaries.push_back(
                TRY(crdt::decode_summary(TRY(in.bytes(base::limits::kFrameBytesMax)))));
        }
        if ((flags & kHasMessages) != 0) {
            outcome.messages = TRY(model::decode_events(in));
            if (outcome.messages.empty()) {
                return base::fail(Errc::kCorrupt, "a request has messages, but none follow");
            }
        }
    }
    return has_hints(changes) ? Result<void>()
                              : base::fail(Errc::kCorrupt, "an entry ends with empty hints");
}

void encode(const Changes& changes, base::Encoder& out) {
    put_kind(out, Kind::kChanges);
    out.varint(changes.outcomes.size());
    for (const Outcome& outcome : changes.outcomes) {
        encode(outcome, out);
    }
    if (has_hints(changes)) {
        encode_hints(changes, out);
    }
}

Result<Changes> decode_changes(base::Decoder& in, model::SpaceId space) {
    const std::uint64_t count = TRY(in.varint());
    if (count == 0) {
        return base::fail(Errc::kCorrupt, "an entry with the changes of no request");
    }
    Changes changes;
    for (std::uint64_t i = 0; i < count; ++i) {
        TRY(decode_outcome(in, space, changes.outcomes.emplace_back()));
    }
    if (!in.rest().empty()) {
        TRY(decode_hints(in, changes));
    }
    TRY(in.finish());
    return changes;
}

void encode(const Configure& configure, base::Encoder& out) {
    put_kind(out, Kind::kConfigure);
    configure.state.encode(out);
}

void encode(const Joined& joined, base::Encoder& out) {
    put_kind(out, Kind::kJoined);
    joined.encode(out);
}

void encode(const Clear& clear, base::Encoder& out) {
    put_kind(out, Kind::kClear);
    out.varint(clear.needs_from);
    out.bytes(clear.answer);
}

void encode(const Audit& /*audit*/, base::Encoder& out) {
    put_kind(out, Kind::kAudit);
}

void encode(const Followed& followed, base::Encoder& out) {
    put_kind(out, Kind::kFollowed);
    out.varint(followed.source.value);
    out.varint(followed.after);
    out.varint(followed.until);
    out.varint(followed.entries.size());
    for (const base::Bytes& entry : followed.entries) {
        out.bytes(entry);
    }
}

Result<Followed> decode_followed(base::Decoder& in) {
    Followed followed;
    followed.source.value = TRY(in.varint());
    followed.after = TRY(in.varint());
    followed.until = TRY(in.varint());
    const std::uint64_t count = TRY(in.varint());
    if (followed.until <= followed.after || count != followed.until - followed.after) {
        return base::fail(Errc::kCorrupt, "not as many entries of another branch as its log has");
    }
    for (std::uint64_t i = 0; i < count; ++i) {
        followed.entries.emplace_back(TRY(in.bytes(base::limits::kFrameBytesMax)));
    }
    TRY(in.finish());
    return followed;
}

void encode(const Copied& copied, base::Encoder& out) {
    put_kind(out, Kind::kCopied);
    out.varint(copied.source.value);
    out.varint(copied.index);
    out.varint(copied.number);
    out.varint(copied.rows.size());
    for (const Copied::Row& row : copied.rows) {
        out.fixed(static_cast<std::uint8_t>(row.is_past));
        out.bytes(row.name);
        out.bytes(row.value);
    }
    out.bytes(copied.record);
    out.varint(copied.past_from.word);
    out.varint(copied.attempt);
}

Result<Copied> decode_copied(base::Decoder& in) {
    Copied copied{.source = {TRY(in.varint())}};
    copied.index = TRY(in.varint());
    copied.number = TRY(in.varint());
    for (std::uint64_t left = TRY(in.varint()); left > 0; --left) {
        const std::uint8_t is_past = TRY(in.fixed<std::uint8_t>());
        if (is_past > 1) {
            return base::fail(Errc::kCorrupt, "a row is of the past or not");
        }
        Copied::Row row{.is_past = is_past == 1, .name = {}, .value = {}};
        row.name = base::Bytes(TRY(in.bytes(base::limits::kFrameBytesMax)));
        row.value = base::Bytes(TRY(in.bytes(base::limits::kFrameBytesMax)));
        copied.rows.push_back(std::move(row));
    }
    copied.record = base::Bytes(TRY(in.bytes(base::limits::kFrameBytesMax)));
    copied.past_from.word = TRY(in.varint());
    copied.attempt = TRY(in.varint());
    TRY(in.finish());
    return copied;
}

void encode(const Closed& closed, base::Encoder& out) {
    put_kind(out, Kind::kClosed);
    out.varint(closed.until.word);
    out.fixed(static_cast<std::uint8_t>(closed.is_last));
}

Result<Closed> decode_closed(base::Decoder& in) {
    const time::Hlc until{TRY(in.varint())};
    const auto is_last = TRY(in.fixed<std::uint8_t>());
    TRY(in.finish());
    if (is_last > 1) {
        return base::fail(Errc::kCorrupt, "a flag of a closed time is neither 0 nor 1");
    }
    return Closed{until, is_last == 1};
}

void encode(const TakenBack& back, base::Encoder& out) {
    put_kind(out, Kind::kTakenBack);
    for (const base::Bytes& entry : back.entries) {
        out.bytes(entry);
    }
}

Result<TakenBack> decode_taken_back(base::Decoder& in) {
    TakenBack back;
    while (!in.rest().empty()) {
        back.entries.emplace_back(TRY(in.bytes(base::limits::kFrameBytesMax)));
    }
    return back;
}

Result<void> unbundle_into(base::ByteView bytes, std::vector<base::ByteView>& all) {
    static_assert(kBundleHead.back() == static_cast<char>(Kind::kBundle));
    if (bytes.starts_with(kBundleHead)) {
        for (base::Decoder in(bytes.substr(kBundleHead.size())); !in.rest().empty();) {
            all.push_back(TRY(in.bytes(base::limits::kFrameBytesMax)));
        }
    } else if (!bytes.empty()) {
        all.push_back(bytes);
    }
    return {};
}

// At feature level 1, the id of the request is in the header.
void encode_one_request(model::EntryHeader header, const Changes& changes, base::Encoder& out) {
    CHECK(changes.outcomes.size() == 1, "feature level 1 has one request an entry");
    const Outcome& outcome = changes.outcomes.front();
    header.proposal = outcome.request;
    header.encode(out);
    put_kind(out, Kind::kOneRequest);
    out.varint(outcome.needs_from);
    out.bytes(outcome.answer);
    outcome.adds.encode(out);
    storage::encode_change_set(outcome.set, out, 1);
}

Result<Entry> decode_one_request(Entry entry, base::Decoder& in, model::SpaceId space) {
    Outcome outcome{.request = std::exchange(entry.header.proposal, {}),
                    .needs_from = TRY(in.varint()),
                    .client = {},
                    .answer = {},
                    .adds = {},
                    .set = {}};
    outcome.answer = base::Bytes(TRY(in.bytes(base::limits::kFrameBytesMax)));
    outcome.adds = TRY(KeyCounts::decode(in));
    outcome.set = TRY(decode_set(in.rest(), 1, space));
    Changes changes;
    changes.outcomes.push_back(std::move(outcome));
    entry.what = std::move(changes);
    return entry;
}

}  // namespace

void Joined::encode(base::Encoder& out) const {
    out.varint(source.value);
    out.varint(since);
    reigns.encode(out);
    out.fixed(static_cast<std::uint8_t>(has_standbys));
}

Result<Joined> Joined::decode(base::Decoder& in) {
    Joined joined{{TRY(in.varint())}, TRY(in.varint()), TRY(Reigns::decode(in))};
    const std::uint8_t flag = TRY(in.fixed<std::uint8_t>());
    if (flag > 1) {
        return base::fail(Errc::kCorrupt, "a home has standbys or not");
    }
    joined.has_standbys = flag == 1;
    return joined;
}

bool Entry::is_firm() const {
    const auto* const changes = std::get_if<Changes>(&what);
    return changes == nullptr || !keeps_the_past() ||
           std::ranges::any_of(changes->outcomes,
                               [](const Outcome& one) { return one.hints.is_strong; });
}

void encode(const Entry& entry, base::Encoder& out) {
    const auto* const changes = std::get_if<Changes>(&entry.what);
    if (changes != nullptr && entry.header.feature_level < 2) {
        encode_one_request(entry.header, *changes, out);
        return;
    }
    entry.header.encode(out);
    std::visit([&](const auto& what) { encode(what, out); }, entry.what);
}

base::Bytes encode(const Entry& entry) {
    base::Encoder out;
    encode(entry, out);
    return std::move(out).take();
}

Result<std::vector<base::ByteView>> unbundle(base::ByteView bytes) {
    std::vector<base::ByteView> all;
    TRY(unbundle_into(bytes, all));
    return all;
}

Result<std::vector<base::ByteView>> Followed::unbundled() const {
    std::vector<base::ByteView> all;
    for (const base::Bytes& entry : entries) {
        TRY(unbundle_into(entry, all));
    }
    return all;
}

Result<Entry> decode_entry(base::ByteView bytes, model::SpaceId space) {
    base::Decoder in(bytes);
    Entry entry{.header = TRY(model::EntryHeader::decode(in)), .what = {}};
    const std::uint64_t level = entry.header.feature_level;
    if (level > model::kFeatureLevelKnown) {
        return base::fail(Errc::kInvalid, "an entry needs feature level " + std::to_string(level) +
                                              ", and this program knows " +
                                              std::to_string(model::kFeatureLevelKnown) +
                                              ": it is too old for this cluster");
    }
    const std::uint8_t kind = TRY(in.fixed<std::uint8_t>());
    switch (static_cast<Kind>(kind)) {
        case Kind::kOneRequest:
            if (level < 2) {
                return decode_one_request(std::move(entry), in, space);
            }
            break;
        case Kind::kChanges:
            if (level >= 2) {
                entry.what = TRY(decode_changes(in, space));
                return entry;
            }
            break;
        case Kind::kConfigure:
            entry.what = Configure{TRY(GroupState::decode(in))};
            TRY(in.finish());
            return entry;
        case Kind::kJoined:
            entry.what = TRY(Joined::decode(in));
            TRY(in.finish());
            return entry;
        case Kind::kClear: {
            Clear clear{.needs_from = TRY(in.varint()), .answer = {}};
            clear.answer = base::Bytes(TRY(in.bytes(base::limits::kFrameBytesMax)));
            TRY(in.finish());
            entry.what = std::move(clear);
            return entry;
        }
        case Kind::kAudit:
            TRY(in.finish());
            entry.what = Audit{};
            return entry;
        case Kind::kFollowed:
            entry.what = TRY(decode_followed(in));
            return entry;
        case Kind::kClosed:
            entry.what = TRY(decode_closed(in));
            return entry;
        case Kind::kTakenBack:
            entry.what = TRY(decode_taken_back(in));
            return entry;
        case Kind::kCopied:
            entry.what = TRY(decode_copied(in));
            return entry;
        case Kind::kBundle:
            return base::fail(Errc::kCorrupt, "a bundle stands where a single entry should");
    }
    return base::fail(Errc::kCorrupt, "no entry of feature level " + std::to_string(level) +
                                          " is of kind " + std::to_string(kind));
}

Result<std::optional<Followed>> followed_in(const raft::Entry& entry,
                                            std::optional<base::GroupId> source) {
    if (entry.kind != raft::EntryKind::kNormal) {
        return std::nullopt;
    }
    base::Decoder in(entry.body.view());
    static_cast<void>(TRY(model::EntryHeader::decode(in)));
    if (TRY(in.fixed<std::uint8_t>()) != static_cast<std::uint8_t>(Kind::kFollowed)) {
        return std::nullopt;
    }
    Followed followed = TRY(decode_followed(in));
    return !source || followed.source == source ? std::optional(std::move(followed)) : std::nullopt;
}

base::Bytes encode_answer(const Result<model::Reply>& answer) {
    if (answer) {
        return model::encode(*answer);
    }
    base::Encoder out;
    out.fixed(kFailure);
    out.fixed(static_cast<std::uint8_t>(answer.error().code));
    out.bytes(base::ByteView(answer.error().detail).substr(0, kTextBytesMax));
    return std::move(out).take();
}

Result<model::Reply> decode_answer(base::ByteView bytes) {
    if (bytes.empty() || bytes.front() != kFailure) {
        return model::decode_reply(bytes);
    }
    base::Decoder in(bytes.substr(1));
    const std::uint8_t code = TRY(in.fixed<std::uint8_t>());
    const base::ByteView text = TRY(in.bytes(kTextBytesMax));
    TRY(in.finish());
    if (code > static_cast<std::uint8_t>(Errc::kFull)) {
        return base::fail(Errc::kCorrupt, "no failure has code " + std::to_string(code));
    }
    return base::fail(static_cast<Errc>(code), std::string(text));
}

bool is_failure(base::ByteView answer) {
    return answer.starts_with(static_cast<char>(kFailure));
}

}  // namespace distkv::partition
