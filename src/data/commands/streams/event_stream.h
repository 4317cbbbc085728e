// An event stream while a command works on it. events.h has its layout.
#pragma once

#include "commands/streams/events.h"
#include "commands/streams/fields.h"
#include "commands/words.h"
#include "lua/reducer.h"
#include "wire/crypto.h"

namespace distkv::commands {

inline constexpr char kEventId = 'i';
inline constexpr char kSavedState = 's';

// The size of a page of events, judged by their average size.
inline constexpr std::uint64_t kEventPageBytes = std::uint64_t{1} << 20;
// The largest version that Lua represents exactly.
inline constexpr std::uint64_t kEventVersionMax = std::uint64_t{1} << 53;

// The value of an id's element.
struct KnownId {
    std::uint64_t version = 0;
    // A digest of the event, for recognising a repeat once the event is archived.
    Bytes print = {};
};

void fields(auto& f, base::Like<KnownId> auto& known) {
    f(known.version);
    if (f.goes_on(!known.print.empty())) {
        f.rest(known.print);
    }
}

inline Bytes print_of_event(ByteView type, ByteView data) {
    const ByteView both[] = {type, data};
    const wire::Digest digest =
        wire::digest_of(to_stream_value(wire::RespArguments(both), kFieldsAndValues));
    return {digest.begin(), digest.begin() + 8};
}

// Points into an entry.
struct StoredEvent : lua::Event {
    Hlc at;

    [[nodiscard]] ByteView id() const { return fields[1]; }
    [[nodiscard]] ByteView type() const { return fields[3]; }
    [[nodiscard]] ByteView data() const { return fields[5]; }
};

inline Result<StoredEvent> event_in(const StreamEntry& entry) {
    StoredEvent event{{entry.id.ms, TRY(fields_and_values_in(entry.stored.value()))}, {}};
    const Result<Hlc> at = time::parse_hlc(event.fields.size() == 8 ? event.fields[7] : "");
    if (!at) {
        return damaged_stream();
    }
    event.at = *at;
    return event;
}

// A missing key is an event stream at version 0.
struct EventStream {
    XStream stream;
    StreamFacts facts;
    std::uint64_t usual_bytes = 0;  // The average size of an event.

    static Result<EventStream> open(Workspace& keys, ByteView key) {
        EventStream events{TRY(XStream::open(keys, key)), {}};
        events.facts = TRY(events.stream.facts());
        if (!events.stream.exists()) {
            events.facts.start.emplace();
        } else if (!events.facts.start) {
            return refuse("WRONGTYPE this is a stream of XADD; keep events under another key");
        }
        if (events.version() > kEventVersionMax || events.version() < events.lacks_until()) {
            return damaged_stream();
        }
        events.usual_bytes = (TRY(keys.open(key))->core.summary.bytes + events.archived().bytes) /
                             (1 + events.version() - events.facts.start->version);
        return events;
    }

    [[nodiscard]] std::uint64_t version() const { return facts.last_id.ms; }
    [[nodiscard]] const Archived& archived() const { return facts.start->archived; }
    // The stream has every event after this version.
    [[nodiscard]] std::uint64_t lacks_until() const {
        return std::max(facts.start->version, archived().version);
    }

    // Returns up to `most` entries from that version on; fewer if they are large.
    Result<std::vector<StreamEntry>> page(std::uint64_t first, std::uint64_t most) {
        if (most > 0 && first <= archived().version) {
            return events_are_archived(archived());
        }
        most = std::min(most, 1 + (kEventPageBytes / (1 + usual_bytes)));
        return stream.read(TRY(stream.entries({.first = {first, 0}})).first(most));
    }

    // Whether the fold's last event is still in the stream. After a failover with loss or a
    // FLUSHDB, the same version may be another event, so the stamps are compared.
    Result<bool> has_last_event_of(const Fold& fold) {
        const StreamEntry entry = TRY(stream.read(EntryId{fold.version, 0}));
        return entry.stored && TRY(event_in(entry)).at == fold.at;
    }
};

}  // namespace distkv::commands
