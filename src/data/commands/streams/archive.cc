#include "commands/streams/archive.h"

#include "commands/families.h"
#include "commands/streams/event_stream.h"
#include "wire/crypto.h"

namespace distkv::commands {

namespace {

constexpr std::uint64_t kPackEventsMax = 1000;
// A pack ends with the event that exceeds this size. Even so, it fits an HTTP request in base64.
constexpr std::size_t kFullPackBytes = std::size_t{512} << 10;

}  // namespace

void fields(auto& f, base::Like<EventPack> auto& pack) {
    f.version(1);
    f(pack.before, pack.last);
    f.list(pack.events, kPackEventsMax, "event", base::BytesUpTo{kFullPackBytes});
    f.check(!pack.events.empty() && pack.events.size() <= pack.last, "its versions do not fit");
}

namespace {

// How far a stream may be archived.
struct ArchiveBound {
    std::uint64_t version = 0;
    std::string reason = {};  // Why the next event stays. Empty: no more was wanted.

    void lower_to(std::uint64_t other, std::string why) {
        if (other < version) {
            *this = {other, std::move(why)};
        }
    }
};

Result<void> spare_groups(XStream& stream, ArchiveBound& bound) {
    for (StreamGroup& group : TRY(StreamGroup::read_all(stream))) {
        const std::string why =
            fmt::format("the consumer group {} has not acknowledged it", in_quotes(group.name()));
        bound.lower_to(TRY(group.facts()).value_or(GroupFacts{}).last_id.ms, why);
        for (const EntryId pending : TRY(stream.ids(TRY(group.pending()).first(1)))) {
            bound.lower_to(pending.ms - 1, why);
        }
    }
    return {};
}

// Keeps the events after each reducer's last saved state, since its next fold needs them.
Result<void> spare_folds(XStream& stream, ArchiveBound& bound) {
    const auto why = [](ByteView who) {
        return fmt::format("{} state after it; ESTATE saves one every {} events", who,
                           kEventsBetweenStates);
    };
    const Ranks saved = TRY(stream.ranks_of(Bytes{kSavedState}));
    if (saved.count == 0) {
        bound.lower_to(0, why("no reducer has saved a"));
    }
    for (std::uint64_t end = saved.from + saved.count; end > saved.from;) {
        const Bytes element = TRY(stream.all().elements(end - 1, 1)).at(0).element;
        const EntryId place = TRY(id_at_end_of(element));
        const Bytes reducer = in_quotes(element.substr(1, element.find(' ') - 1));
        bound.lower_to(place.sequence, why("the reducer " + reducer + " has saved no"));
        end = TRY(stream.all().rank(element.substr(0, element.size() - place.bytes().size())));
    }
    return {};
}

// The words are: name key version, `more` others, and perhaps FORCE.
Result<ArchiveBound> bound_for(Invocation& call, EventStream& events, std::size_t more) {
    const std::int64_t wanted = integer_in(call.words[2]).value_or(-1);
    const bool is_forced = call.words.size() == 4 + more && says(call.words.back(), "FORCE");
    if (wanted < 0 || (call.words.size() > 3 + more && !is_forced)) {
        return refuse("ERR use EPACK key version [FORCE], or EARCHIVE key version name [FORCE]");
    }
    if (!events.stream.exists()) {
        return refuse("NOTFOUND no event stream has that key");
    }
    ArchiveBound bound{std::min<std::uint64_t>(wanted, events.version())};
    TRY(spare_groups(events.stream, bound));
    TRY(is_forced ? Result<void>() : spare_folds(events.stream, bound));
    return bound;
}

Result<EventPack> pack_of(const EventStream& events, const std::vector<StreamEntry>& entries) {
    EventPack pack{events.archived(), events.lacks_until()};
    std::size_t bytes = 0;
    for (auto entry = entries.begin(); entry != entries.end() && bytes < kFullPackBytes; ++entry) {
        if (entry->id != EntryId{++pack.last, 0}) {
            return damaged_stream();
        }
        bytes += pack.events.emplace_back(entry->stored.value()).size();
    }
    return pack;
}

// Every archive or recall writes the stream's facts, so that a feed's consumer learns which events
// the stream lacks.
Result<void> note_archived(Invocation& call, EventStream& events, Archived now, ByteView event) {
    events.facts.start->archived = std::move(now);
    events.facts.removed = events.lacks_until();
    TRY(events.stream.put(events.facts));
    call.keys.notify('t', event, call.words[1]);
    call.out.integer(static_cast<std::int64_t>(events.archived().version));
    return {};
}

Result<void> epack(Invocation& call) {
    EventStream events = TRY(EventStream::open(call.keys, call.words[1]));
    const ArchiveBound bound = TRY(bound_for(call, events, 0));
    const std::uint64_t gone = events.lacks_until();
    const std::uint64_t count = std::clamp(bound.version, gone, gone + kPackEventsMax) - gone;
    const EventPack pack = TRY(pack_of(events, TRY(events.page(gone + 1, count))));
    say_map(call.out, "archived", events.archived().version, "name", events.archived().pack,
            "until", bound.version, "reason", bound.reason, "pack",
            pack.events.empty() ? "" : base::to_bytes(pack));
    return {};
}

Result<void> earchive(Invocation& call) {
    EventStream events = TRY(EventStream::open(call.keys, call.words[1]));
    const ArchiveBound bound = TRY(bound_for(call, events, 1));
    const ByteView name = call.words[3];
    if (!name.empty() && name == events.archived().pack) {  // It is a repeat.
        call.out.integer(static_cast<std::int64_t>(events.archived().version));
        return {};
    }
    if (!bound.reason.empty()) {
        return refuse("ERR version {} must stay: {}", bound.version + 1, bound.reason);
    }
    XStream& stream = events.stream;
    const std::vector<StreamEntry> entries =
        TRY(stream.read(TRY(stream.entries({.last = {bound.version, 0}})).first(kPackEventsMax)));
    const EventPack pack = TRY(pack_of(events, entries));
    if (pack.events.empty() || name_of_pack(base::to_bytes(pack)) != name) {
        return refuse("MISMATCH that pack has not the oldest events of this stream; begin again");
    }
    Archived now{pack.last, std::string(name), pack.before.bytes};
    for (const StreamEntry& entry : std::span(entries).first(pack.events.size())) {
        const StoredEvent event = TRY(event_in(entry));
        const KnownId known{event.version, print_of_event(event.type(), event.data())};
        static_cast<void>(
            TRY(stream.all().put(kEventId + Bytes(event.id()), to_stream_value(known))));
        static_cast<void>(TRY(stream.remove(entry.id)));
        now.bytes += entry.stored->size();
    }
    return note_archived(call, events, std::move(now), "archive");
}

Result<void> erecall(Invocation& call) {
    EventStream events = TRY(EventStream::open(call.keys, call.words[1]));
    const Result<EventPack> pack = decode_pack(call.words[2]);
    const auto mismatch = [] {
        return refuse("MISMATCH that is not the last pack that this stream has archived");
    };
    if (!pack) {
        return mismatch();
    }
    EntryId id{pack->last - pack->events.size(), 0};
    if (name_of_pack(call.words[2]) != events.archived().pack) {
        if (TRY(events.stream.read(EntryId{id.ms + 1, 0})).stored != pack->events.front()) {
            return mismatch();
        }
        call.out.integer(static_cast<std::int64_t>(events.archived().version));  // A repeat.
        return {};
    }
    for (const Bytes& stored : pack->events) {
        ++id.ms;
        TRY(events.stream.add(id, TRY(fields_and_values_in(stored))));
    }
    return note_archived(call, events, pack->before, "recall");
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kArchiveCommands = {
    {"epack", -3, flag::kReadonly | flag::kAdmin | flag::kNoScript, kOneKey, "stream", "-",
     "Returns the oldest events of a stream as a pack, for `distkv stream archive`.", epack},
    {"earchive", -4, flag::kWrite | flag::kAdmin | flag::kNoScript, kOneKey, "stream", "-",
     "Trims the events of a pack, for `distkv stream archive`.", earchive},
    {"erecall", 3, flag::kWrite | flag::kDenyOom | flag::kAdmin | flag::kNoScript, kOneKey,
     "stream", "-", "Puts the events of a pack back, for `distkv stream recall`.", erecall},
};
// clang-format on

Archived archived_in(const model::Change& change) {
    for (const auto& [name, value, expires_ms] : change.elements) {
        if (change.type == std::to_underlying(crdt::Type::kStream) && value &&
            are_facts_of_events(name, *value)) {
            return from_stream_value<StreamFacts>(*value)->start->archived;
        }
    }
    return {};
}

std::uint64_t archived_version_in(const model::Change& change) {
    return archived_in(change).version;
}

Result<EventPack> decode_pack(ByteView bytes) {
    return base::from_bytes<EventPack>(bytes);
}

std::string name_of_pack(ByteView bytes) {
    const wire::Digest digest = wire::digest_of(bytes);
    return base::hex(Bytes(digest.begin(), digest.end()));
}

}  // namespace distkv::commands
