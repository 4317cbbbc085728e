#include "model/event.h"

#include "base/limits.h"
#include "model/fields.h"

namespace distkv::model {

using base::Result;

namespace {

constexpr std::uint8_t kEventsVersion = 1;

}  // namespace

void encode(const std::vector<Event>& events, base::Encoder& out) {
    out.varint(events.size());
    for (const Event& event : events) {
        out.fixed(static_cast<std::uint8_t>(event.kind));
        out.bytes(event.name);
        out.bytes(event.text);
    }
}

Result<std::vector<Event>> decode_events(base::Decoder& in) {
    Fields fields(in);
    std::vector<Event> events;
    for (std::uint64_t left = TRY(fields.varint("events")); left > 0; --left) {
        Event event{.kind = TRY(fields.choice("kind of event", Event::Kind::kShardPublished))};
        event.name = TRY(fields.bytes("name of event", base::limits::kKeyBytesMax));
        event.text = TRY(fields.bytes("text of event", base::limits::kValueBytesMax));
        events.push_back(std::move(event));
    }
    return events;
}

base::Bytes encode(const EventQuery& query) {
    base::Encoder out;
    out.fixed(kEventsVersion);
    out.varint(query.keyspace.value);
    out.varint(query.policy_version);
    out.varint(query.slot.value);
    out.fixed(static_cast<std::uint8_t>(query.topic));
    query.after.encode(out);
    return std::move(out).take();
}

Result<EventQuery> decode_event_query(base::ByteView bytes) {
    base::Decoder in(bytes);
    Fields fields(in);
    static_cast<void>(TRY(in.version(kEventsVersion)));
    EventQuery query;
    query.keyspace.value = TRY(fields.count("keyspace", kKeyspaceIdMax));
    query.policy_version = TRY(fields.varint("policy version"));
    query.slot.value = TRY(fields.count("slot", kSlots - 1));
    query.topic = TRY(fields.choice("topic", Topic::kMessages));
    query.after = TRY(fields.stamp("after"));
    TRY(in.finish());
    return query;
}

base::Bytes encode(const EventPage& page) {
    base::Encoder out;
    out.fixed(kEventsVersion);
    page.until.encode(out);
    out.varint(page.epoch);
    out.fixed(static_cast<std::uint8_t>(page.is_from_home));
    out.fixed(static_cast<std::uint8_t>(page.has_gap));
    encode(page.events, out);
    return std::move(out).take();
}

Result<EventPage> decode_event_page(base::ByteView bytes) {
    base::Decoder in(bytes);
    Fields fields(in);
    static_cast<void>(TRY(in.version(kEventsVersion)));
    EventPage page{.until = TRY(fields.stamp("until"))};
    page.epoch = TRY(fields.varint("epoch"));
    page.is_from_home = TRY(fields.flag("is from home"));
    page.has_gap = TRY(fields.flag("has a gap"));
    page.events = TRY(decode_events(in));
    TRY(in.finish());
    return page;
}

}  // namespace distkv::model
