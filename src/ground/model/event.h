// The events of a partition, for nodes whose clients wait for them. Events travel in the log: each
// replica has the same ones under the same stamps, so a listener can continue at any replica.
// See docs/decisions/0030-events.md.
#pragma once

#include "model/key_name.h"
#include "time/hlc.h"

namespace distkv::model {

// Where a published message is in the logs of its keyspace. Each message names the previous one of
// its connection, and listeners hear that first (decision 72). It needs feature level 2.
struct MessagePlace {
    SlotId slot;
    Hlc at;  // Zero: there is no such message.

    bool operator==(const MessagePlace&) const = default;
};

// The last message that a connection has published in a keyspace of several partitions.
struct LastMessage {
    KeyspaceId keyspace;
    MessagePlace place;
};

struct Event {
    enum class Kind : std::uint8_t {
        kChanged,         // The name is a key; the text is the name of the client that wrote it.
        kNotified,        // The name is a key; the text is that of a keyspace notification.
        kPublished,       // The name is a channel; the text is the message.
        kShardPublished,  // The same by SPUBLISH.
    };
    Kind kind = Kind::kChanged;
    Bytes name;
    Bytes text;
    MessagePlace previous = {};  // Its stamp is below that of this event.

    bool operator==(const Event&) const = default;
};

// Changes are the events of kind kChanged; messages are all others.
enum class Topic : std::uint8_t { kChanges, kMessages };

// Asks for the events of the partition that holds the slot. The answer waits a while for some.
struct EventQuery {
    KeyspaceId keyspace;
    std::uint64_t policy_version = 0;
    SlotId slot;
    Topic topic = Topic::kChanges;
    Hlc after;  // If zero, the answer comes at once, with no events, and says where to begin.
    bool is_eager = false;  // The answer waits only briefly, so that its age stays small.

    bool operator==(const EventQuery&) const = default;
};

// What a page that ends with the replica's last event says about the writes that it covers.
struct Coverage {
    // The entries up to `newest` hold all that was acknowledged this long before the query arrived.
    std::uint64_t age_us = 0;
    Hlc newest;
    // The entries up to this have had all their events. Those of an intent come with its finish.
    Hlc finished;

    bool operator==(const Coverage&) const = default;
};

struct EventPage {
    Hlc until;                // Never zero. The next query asks for what comes after it.
    std::uint64_t epoch = 0;  // The home's epoch. If it changes, writes may have been taken back.
    bool is_from_home = false;
    bool has_gap = false;  // Events before these are missing.
    std::vector<Event> events;
    std::optional<Coverage> coverage = {};

    bool operator==(const EventPage&) const = default;
};

//     varint number of events, then of each: byte kind + 4 names a previous message,
//     bytes name, bytes text; of the previous message: varint slot, 8 bytes stamp
void encode(const std::vector<Event>& events, base::Encoder& out);
Result<std::vector<Event>> decode_events(base::Decoder& in);

//     byte version, 1; varint keyspace, policy version, slot; byte topic; 8 bytes after; byte eager
Bytes encode(const EventQuery& query);
Result<EventQuery> decode_event_query(ByteView bytes);

//     byte version, 1; 8 bytes until; varint epoch; bytes 1 or 0: from home, has a gap; the events;
//     byte 0, or byte 1 and the coverage
Bytes encode(const EventPage& page);
Result<EventPage> decode_event_page(ByteView bytes);

}  // namespace distkv::model
