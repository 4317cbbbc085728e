#include "partition/state/entry.h"

#include "base/overloaded.h"

namespace distkv::partition {

using base::kUnbounded;
using base::Like;
using base::limits::kFrameBytesMax;

namespace {

enum class Kind : std::uint8_t {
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
    kMerged = 12,
    kRecounted = 13,
};

using SpaceOfKeys = std::optional<model::SpaceId>;  // nullopt: change sets stay encoded.

constexpr std::uint8_t kFailure = 0;  // In place of a reply's version byte.

constexpr auto kFailureFields = [](auto& f, auto& error) {
    constexpr std::size_t kTextBytesMax = 4096;
    f.marker(kFailure, true);
    f.choice(error.code, Errc::kOrphaned, "code of a failure");
    f.clipped(error.detail, kTextBytesMax);
};

bool has_hints(const Changes& changes) {
    return std::ranges::any_of(changes.outcomes, [](const Outcome& outcome) {
        return outcome.hints != Hints() || !outcome.messages.empty() || !outcome.steps.empty() ||
               !outcome.span.empty() || outcome.labels;
    });
}

Result<void> unbundle_into(ByteView bytes, std::vector<ByteView>& all) {
    static_assert(kBundleHead.back() == static_cast<char>(Kind::kBundle));
    if (bytes.starts_with(kBundleHead)) {
        for (base::Decoder in(bytes.substr(kBundleHead.size())); !in.rest().empty();) {
            all.push_back(TRY(in.bytes(kFrameBytesMax)));
        }
    } else if (!bytes.empty()) {
        all.push_back(bytes);
    }
    return {};
}

}  // namespace

void first_fields(auto& f, auto& outcome) {
    f(outcome.request.coordinator, outcome.request.incarnation, outcome.request.sequence);
    f(outcome.needs_from);
    f.bytes(outcome.client.name, model::kClientNameBytesMax);
    f(outcome.client.region);
    f.bytes(outcome.answer, kFrameBytesMax);
    f(outcome.adds.keys, outcome.adds.expiring, outcome.adds.bytes, outcome.adds.evicted);
    f(outcome.adds.hidden, outcome.adds.sagas);
}

void fields(auto& f, Like<OutcomeView> auto& view) {
    first_fields(f, view);
    f.bytes(view.set, kFrameBytesMax);
}

void fields(auto& f, Like<Outcome> auto& outcome, SpaceOfKeys space) {
    first_fields(f, outcome);
    if (f.is_reading() ? !space : !outcome.encoded_set.empty()) {
        CHECK(outcome.set.keys.empty(), "changes in both forms would lose those of one");
        f.bytes(outcome.encoded_set, kFrameBytesMax);
        return;
    }
    f.nested(
        outcome.set, kFrameBytesMax,
        [space](ByteView bytes) {
            return storage::decode_change_set(bytes, space.value_or(model::SpaceId()));
        },
        [](const storage::ChangeSet& set, base::Encoder& out) {
            storage::encode_change_set(set, out);
        });
}

void label_fields(auto& f, Like<commands::Label> auto& label) {
    f.bytes(label.key, base::limits::kKeyBytesMax);
    f.bytes(label.event, kFrameBytesMax);
    f.choice(label.type, crdt::Type::kStream, "type");
    bool has_lifetimes = !label.lifetimes.empty();
    bool has_parts = !label.parts.empty();
    f.bits(label.is_whole, has_lifetimes, has_parts);
    f.maybe(label.expires_ms, "expires");
    constexpr base::BytesUpTo kAnyBytes{kFrameBytesMax};
    f.table(
        label.values, kUnbounded, "value",
        [&](auto& f, auto& value) { f.maybe(value, "shows", kAnyBytes); }, kAnyBytes);
    if (has_lifetimes) {
        f.table(label.lifetimes, kUnbounded, "lifetime", base::ByType{}, kAnyBytes);
        f.check(!label.lifetimes.empty(), "it lacks the lifetimes that it announces");
    }
    if (has_parts) {
        f.list(label.parts, kUnbounded, "part", [&](auto& f, auto& part) {
            kAnyBytes(f, part.first);
            f.maybe(part.second, "has a value", kAnyBytes);
        });
        f.check(!label.parts.empty(), "it lacks the parts that it announces");
    }
}

void hint_fields(auto& f, Like<Outcome> auto& outcome) {
    bool has_messages = !outcome.messages.empty();
    bool has_steps = !outcome.steps.empty();
    bool has_span = !outcome.span.empty();
    bool has_labels = outcome.labels.has_value();
    bool has_decision = outcome.decided_at != Hlc{};
    f.bits(outcome.hints.skips_standbys, outcome.hints.is_strong, has_messages, has_steps,
           outcome.hints.is_guarded, has_span, has_labels, has_decision);
    f.list(outcome.hints.increments, kUnbounded, "increment",
           [](auto& f, auto& increment) { f(increment.place, increment.by, increment.sum); });
    f.list(outcome.hints.summaries, kUnbounded, "summary", [](auto& f, auto& summary) {
        f.nested(summary, kFrameBytesMax, crdt::decode_summary, crdt::encode_summary);
    });
    if (has_messages) {
        f.embedded(outcome.messages, model::decode_events);
        f.check(!outcome.messages.empty(), "a request has messages, but none follow");
    }
    if (has_steps) {
        f.list(outcome.steps, kUnbounded, "step");
        f.check(!outcome.steps.empty(), "a request has steps, but none follow");
    }
    if (has_span) {
        f(outcome.span.first, outcome.span.last);
        f.check(!outcome.span.empty(), "a request has an empty span");
    }
    if (has_labels) {
        f.list(f.present(outcome.labels), kUnbounded, "label",
               [](auto& f, auto& label) { label_fields(f, label); });
        f(outcome.cause.word);
    }
    if (has_decision) {
        f(outcome.decided_at);
        f.check(outcome.decided_at != Hlc{}, "a decision is announced, and its timestamp is zero");
    }
}

// Only entries are checked for this, and not the changes of an intent. When a cut restores an
// intent, release 1.0 leaves the stamp of the decision in it, although it has no steps.
void check_decision(auto& f, const Outcome& outcome) {
    f.check(outcome.decided_at == Hlc{} || !outcome.steps.empty(),
            "only a finish names a decision");
}

constexpr auto whole_outcome_fields(SpaceOfKeys space) {
    return [space](auto& f, auto& outcome) {
        fields(f, outcome, space);
        hint_fields(f, outcome);
    };
}

void fields(auto& f, Like<Changes> auto& changes, model::SpaceId space, auto* views) {
    views != nullptr ? f.list(*views, kUnbounded, "request")
                     : f.list(changes.outcomes, kUnbounded, "request", base::fields_with(space));
    const std::size_t count = views != nullptr ? views->size() : changes.outcomes.size();
    f.check(count > 0, "an entry has no requests");
    if (f.goes_on(has_hints(changes))) {
        if constexpr (std::same_as<decltype(changes), Changes&>) {
            changes.outcomes.resize(count);
        }
        CHECK(changes.outcomes.size() == count);
        for (auto& outcome : changes.outcomes) {
            hint_fields(f, outcome);
            check_decision(f, outcome);
        }
        const auto is_pipeline = [](const Outcome& one) { return one.hints.is_pipeline; };
        if (f.goes_on(std::ranges::any_of(changes.outcomes, is_pipeline))) {
            for (auto& outcome : changes.outcomes) {
                f.flag(outcome.hints.is_pipeline);
            }
            f.check(std::ranges::any_of(changes.outcomes, is_pipeline), "no request is a pipeline");
        }
        f.check(has_hints(changes), "an entry ends with empty hints");
    }
}

void fields(auto& f, Like<Configure> auto& configure) {
    f(configure.state);
}

void fields(auto& f, Like<Clear> auto& clear) {
    f(clear.needs_from);
    f.bytes(clear.answer, kFrameBytesMax);
}

void fields(auto& f, Like<Followed> auto& followed) {
    f(followed.source, followed.after, followed.until);
    f.list(followed.entries, kUnbounded, "entry", base::BytesUpTo{kFrameBytesMax});
    f.check(followed.after < followed.until &&
                followed.entries.size() == followed.until - followed.after,
            "the number of replicated entries does not match their range");
}

void fields(auto& f, Like<Copied> auto& copied) {
    f(copied.source, copied.index, copied.number);
    f.list(copied.rows, kUnbounded, "row", [](auto& f, auto& row) {
        f.choice(row.of, Copied::Row::Of::kJournal, "kind of row");
        f.bytes(row.name, kFrameBytesMax);
        f.bytes(row.value, kFrameBytesMax);
    });
    f.bytes(copied.record, kFrameBytesMax);
    f(copied.past_from.word, copied.attempt);
}

void fields(auto& f, Like<Joined> auto& joined) {
    f(joined.source, joined.since, joined.reigns, joined.has_standbys);
}

void fields(auto& f, Like<Closed> auto& closed) {
    f(closed.until.word, closed.is_last);
}

void fields(auto& f, Like<Recounted> auto& recounted) {
    auto& surplus = recounted.surplus;
    f(recounted.since, surplus.keys, surplus.expiring, surplus.bytes, surplus.evicted);
    f(surplus.hidden, surplus.sagas);
}

void fields(auto& f, Like<TakenBack> auto& back) {
    f.until_end(back.entries, base::BytesUpTo{kFrameBytesMax});
}

void fields(auto& f, Like<Merged> auto& merged, model::SpaceId space, auto* views) {
    f(merged.write, merged.adds_to_seen);
    f.maybe(merged.peering, "changes the peering");
    views != nullptr ? f.items(*views, 1, "request", base::ByType())
                     : fields(f, merged.outcome, space);
    hint_fields(f, merged.outcome);
    check_decision(f, merged.outcome);
}

// All that follows the header.
void fields(auto& f, Like<Entry> auto& entry, model::SpaceId space, auto* views) {
    using enum Kind;
    // In the order of the variant.
    const std::array kinds = {kChanges, kConfigure, kClear,     kAudit,  kFollowed, kCopied,
                              kJoined,  kClosed,    kTakenBack, kMerged, kRecounted};
    static_assert(kinds.size() == std::variant_size_v<decltype(Entry::what)>);
    Kind kind = kinds[entry.what.index()];
    f.fixed(kind);
    f.check(kind != kBundle, "expected a single entry, found a bundle");
    const std::size_t index = std::ranges::find(kinds, kind) - kinds.begin();
    if (index == kinds.size()) {
        f.refuse("no entry is of kind " + std::to_string(static_cast<int>(kind)));
    }
    f.alternative(entry.what, index, [&]<class T>(auto& f, T& what) {
        if constexpr (Like<T, Changes> || Like<T, Merged>) {
            fields(f, what, space, views);
        } else {
            f(what);
        }
    });
}

void Joined::encode(base::Encoder& out) const {
    base::write_fields(out, *this);
}

Result<Joined> Joined::decode(base::Decoder& in) {
    return base::read_fields<Joined>(in);
}

void Outcome::raise_by_finish(model::VersionVector& seen) const {
    if (const Intent* const finished = commits() ? std::get_if<Intent>(&steps[0].what) : nullptr) {
        seen.raise(finished->last);
    }
}

Bytes encode(const Outcome& outcome) {
    return base::to_bytes(outcome, whole_outcome_fields({}));
}

Result<Outcome> decode_outcome(ByteView bytes, model::SpaceId space) {
    return base::from_bytes<Outcome>(bytes, "an intent", whole_outcome_fields(space));
}

Result<Outcome> skim_outcome(ByteView bytes) {
    return base::from_bytes<Outcome>(bytes, "an intent", whole_outcome_fields(std::nullopt));
}

bool Entry::is_firm() const {
    const auto is_strong = [](const Outcome& one) { return one.hints.is_strong; };
    const base::Overloaded by_kind{
        [&](const Changes& changes) { return std::ranges::any_of(changes.outcomes, is_strong); },
        [](const base::OneOf<Clear, Configure, Audit, Followed, Copied, Joined, Closed, TakenBack,
                             Merged, Recounted> auto&) { return true; }};
    return std::visit(by_kind, what);
}

void encode(const Entry& entry, base::Encoder& out, std::span<const OutcomeView> views) {
    entry.header.encode(out);
    base::ToBytes f(out);
    fields(f, entry, {}, views.empty() ? nullptr : &views);
}

Bytes encode(const Entry& entry) {
    base::Encoder out;
    encode(entry, out);
    return std::move(out).take();
}

Result<std::vector<ByteView>> unbundle(ByteView bytes) {
    std::vector<ByteView> all;
    all.reserve(kFewRequests);
    TRY(unbundle_into(bytes, all));
    return all;
}

Result<std::vector<ByteView>> Followed::unbundled() const {
    std::vector<ByteView> all;
    for (const Bytes& entry : entries) {
        TRY(unbundle_into(entry, all));
    }
    return all;
}

namespace {

Result<void> read_entry(ByteView bytes, model::SpaceId space, Entry& entry,
                        std::vector<OutcomeView>* views) {
    base::Decoder in(bytes);
    entry.header = TRY(model::EntryHeader::decode(in));
    const std::uint64_t level = entry.header.feature_level;
    if (level > model::kFeatureLevelKnown) {
        return fail(Errc::kInvalid,
                    "an entry needs feature level {}, and this program knows {}: "
                    "it is too old for this cluster",
                    level, model::kFeatureLevelKnown);
    }
    base::FromBytes f(in);
    fields(f, entry, space, views);
    f.end();
    return f.ok() ? Result<void>() : std::move(f).error();
}

}  // namespace

Result<Entry> decode_entry(ByteView bytes, model::SpaceId space) {
    Entry entry;
    TRY(read_entry(bytes, space, entry, nullptr));
    return entry;
}

Result<void> skim_entry(ByteView bytes, Skimmed& into) {
    into.views.clear();
    return read_entry(bytes, {}, into.entry, &into.views);
}

Result<model::Dot> write_in(ByteView bytes) {
    base::Decoder in(bytes);
    const model::EntryHeader header = TRY(model::EntryHeader::decode(in));
    const auto kind = static_cast<Kind>(TRY(in.fixed<std::uint8_t>()));
    if (kind == Kind::kMerged) {
        return model::Dot::decode(in);
    }
    return kind == Kind::kChanges ? model::Dot{header.hlc, header.origin} : model::Dot{};
}

bool is_steering(ByteView bytes) {
    base::Decoder in(bytes);
    if (!model::EntryHeader::decode(in)) {
        return false;
    }
    using enum Kind;
    switch (static_cast<Kind>(in.fixed<std::uint8_t>().value_or(0))) {
        case kConfigure:
        case kJoined:
            return true;
        case kChanges:
        case kBundle:
        case kClear:
        case kAudit:
        case kFollowed:
        case kCopied:
        case kClosed:
        case kTakenBack:
        case kMerged:
        case kRecounted:
            break;
    }
    return false;
}

Result<std::optional<Followed>> followed_in(const raft::Entry& entry,
                                            std::optional<GroupId> source) {
    if (entry.kind != raft::EntryKind::kNormal) {
        return std::nullopt;
    }
    base::Decoder in(entry.body.view());
    static_cast<void>(TRY(model::EntryHeader::decode(in)));
    if (TRY(in.fixed<std::uint8_t>()) != static_cast<std::uint8_t>(Kind::kFollowed)) {
        return std::nullopt;
    }
    Followed followed = TRY(base::from_bytes<Followed>(in.rest()));
    return !source || followed.source == source ? std::optional(std::move(followed)) : std::nullopt;
}

Bytes encode_answer(const Result<model::Reply>& answer) {
    return answer ? model::encode(*answer) : base::to_bytes(answer.error(), kFailureFields);
}

Result<model::Reply> decode_answer(ByteView bytes) {
    if (!is_failure(bytes)) {
        return model::decode_reply(bytes);
    }
    return std::unexpected(TRY(base::from_bytes<Error>(bytes, {}, kFailureFields)));
}

bool is_failure(ByteView answer) {
    return answer.starts_with(static_cast<char>(kFailure));
}

}  // namespace distkv::partition
