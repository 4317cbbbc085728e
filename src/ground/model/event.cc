#include "model/event.h"

namespace distkv::model {

using base::Like;

void fields(auto& f, Like<std::vector<Event>> auto& events) {
    f.list(events, base::kUnbounded, "event", [](auto& f, auto& event) {
        constexpr int kHasPrevious = std::to_underlying(Event::Kind::kShardPublished) + 1;
        int code = std::to_underlying(event.kind) + (event.previous.at != Hlc{} ? kHasPrevious : 0);
        f.choice(code, (2 * kHasPrevious) - 1, "kind");
        f.derive(event.kind, static_cast<Event::Kind>(code % kHasPrevious));
        f.bytes(event.name, base::limits::kKeyBytesMax, "name");
        f.bytes(event.text, base::limits::kValueBytesMax, "text");
        if (code >= kHasPrevious) {
            f.number(event.previous.slot, kSlots - 1, "slot of the previous message");
            f.field(event.previous.at, "previous message");
            f.check(event.previous.at != Hlc{}, "a timestamp is announced, and it is zero");
        }
    });
}

void fields(auto& f, Like<EventQuery> auto& query) {
    f.version(1);
    f.number(query.keyspace, kKeyspaceIdMax, "keyspace");
    f.field(query.policy_version, "policy version");
    f.number(query.slot, kSlots - 1, "slot");
    f.choice(query.topic, Topic::kMessages, "topic");
    f.field(query.after, "after");
    f.flag(query.is_eager, "is eager");
}

void fields(auto& f, Like<EventPage> auto& page) {
    f.version(1);
    f.field(page.until, "until");
    f.field(page.epoch, "epoch");
    f.flag(page.is_from_home, "is from home");
    f.flag(page.has_gap, "has a gap");
    f(page.events);
    f.maybe(page.coverage, "has a coverage", [](auto& f, auto& coverage) {
        f.number(coverage.age_us, UINT32_MAX, "age");
        f(coverage.newest, coverage.finished);
    });
}

void encode(const std::vector<Event>& events, base::Encoder& out) {
    base::write_fields(out, events);
}

Result<std::vector<Event>> decode_events(base::Decoder& in) {
    return base::read_fields<std::vector<Event>>(in);
}

Bytes encode(const EventQuery& query) {
    return base::to_bytes(query);
}

Result<EventQuery> decode_event_query(ByteView bytes) {
    return base::from_bytes<EventQuery>(bytes);
}

Bytes encode(const EventPage& page) {
    return base::to_bytes(page);
}

Result<EventPage> decode_event_page(ByteView bytes) {
    return base::from_bytes<EventPage>(bytes);
}

}  // namespace distkv::model
