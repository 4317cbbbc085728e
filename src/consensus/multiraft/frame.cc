#include "multiraft/frame.h"

#include "multiraft/group.h"

namespace distkv::multiraft {

using base::Like;
using world::Address;

namespace {

// A frame is sent when it reaches this size. A single message may be larger.
constexpr std::size_t kFrameBytes = std::size_t{1} << 20;
static_assert(kFrameBytes <= base::limits::kFrameBytesMax - base::limits::kValueBytesMax,
              "beside the largest entry there is room for a frame that is not full yet");

// The estimated size of an item without entries or snapshot data.
constexpr std::size_t kEnvelopeBytes = 256;

}  // namespace

// Pulses and their answers begin alike.
void pulse_fields(auto& f, auto& pulse) {
    // No host promises a lease this long. A bogus number must not block elections for years.
    constexpr Duration kLeaseMax = std::chrono::minutes(1);
    f(pulse.number);
    f.fixed(pulse.sent_at);
    f.check(pulse.sent_at >= MonoTime{}, "a negative time");
    Duration lease = std::max(pulse.lease, Duration{});
    f.number(lease, kLeaseMax.count(), "lease");
    f.derive(pulse.lease, lease);
}

void fields(auto& f, Like<GroupMessage> auto& item) {
    f(item.group);
    f.embedded(item.message, raft::decode_message);
}

void fields(auto& f, Like<Pulse> auto& item) {
    pulse_fields(f, item);
    f.fixed(item.digest);
    f(item.closed);
}

void fields(auto& f, Like<PulseAnswer> auto& item) {
    pulse_fields(f, item);
    f(item.matches);
    f.list(item.asleep, kGroupsMax, "group", [](auto& f, auto& one) { f(one.group, one.term); });
}

void fields(auto& f, Like<Rouse> auto& item) {
    f.list(item.groups, kGroupsMax, "group");
}

void fields(auto& f, Like<QuorumAsk> auto& item) {
    f(item.group, item.from, item.number);
}

void fields(auto& f, Like<QuorumAnswer> auto& item) {
    f(item.group, item.from, item.number, item.answer.durable_last, item.answer.repairing);
}

void fields(auto& f, Like<SnapshotOffer> auto& item) {
    constexpr std::size_t kMarkBytesMax = std::size_t{64} << 10;
    f(item.group, item.from, item.to, item.term, item.transfer, item.size);
    f.fixed(item.crc);
    f.nested(item.mark, kMarkBytesMax, decode_mark, encode_mark);
}

void fields(auto& f, Like<SnapshotWant> auto& item) {
    f(item.group, item.transfer, item.offset);
}

void fields(auto& f, Like<SnapshotChunk> auto& item) {
    f(item.group, item.transfer, item.offset);
    f.bytes(item.bytes, kChunkBytesMax);
}

void fields(auto& f, Like<SnapshotTaken> auto& item) {
    f(item.group, item.replica, item.transfer, item.taken);
}

void fields(auto& f, Like<Item> auto& item) {
    f.variant(item, 1, "kind of item");
}

// Writes a GroupMessage without a copy of the message.
void encode(GroupId group, const raft::Message& message, base::Encoder& out) {
    static_assert(std::same_as<std::variant_alternative_t<0, Item>, GroupMessage>);
    out.fixed(std::uint8_t{1});
    out.varint(group.value);
    raft::encode(message, out);
}

void encode(const Item& item, base::Encoder& out) {
    base::write_fields(out, item);
}

Result<std::vector<Item>> decode_frame(ByteView frame) {
    return base::from_bytes<std::vector<Item>>(frame, "a frame", [](auto& f, auto& items) {
        f.version(kFrameVersion);
        f.until_end(items);
    });
}

// ---- Outboxes

void Outboxes::add(GroupId group, const raft::Message& message) {
    const auto to = host_.services.address_of(group, message.to);
    if (host_.services.sent) {
        host_.services.sent(group, message);
    }
    if (!to) {
        return;
    }
    ++host_.counts.messages_sent;
    encode(group, message, frame_for(*to, raft::cost_of(message)));
}

void Outboxes::add(Address to, const Item& item) {
    const auto* chunk = std::get_if<SnapshotChunk>(&item);
    encode(item, frame_for(to, chunk == nullptr ? kEnvelopeBytes : chunk->bytes.size()));
}

void Outboxes::send_now(Address to, const Item& item) {
    add(to, item);
    send(to, frames_[to]);
}

// Returns the frame for the next item, which has about `bytes` bytes.
base::Encoder& Outboxes::frame_for(Address to, std::size_t bytes) {
    base::Encoder& frame = frames_[to];
    if (!frame.view().empty() && frame.view().size() + bytes > kFrameBytes) {
        send(to, frame);
    }
    if (frame.view().empty()) {
        frame.fixed(kFrameVersion);
    }
    return frame;
}

// If the network's outbox is full, the frame is dropped, like any lost frame. Its contents will be
// asked for again.
void Outboxes::send(Address to, base::Encoder& frame) {
    ++host_.counts.frames_sent;
    const Result<void> sent = host_.world.network().send(to, std::move(frame).take());
    frame = {};
    if (!sent) {
        host_.world.mark(world::Mark::kOutboxFull);
    }
}

void Outboxes::flush() {
    for (auto& [to, frame] : frames_) {
        if (!frame.view().empty()) {
            send(to, frame);
        }
    }
}

}  // namespace distkv::multiraft
