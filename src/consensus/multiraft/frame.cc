#include "multiraft/frame.h"

#include "base/fields.h"

namespace distkv::multiraft {

using base::Like;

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

}  // namespace distkv::multiraft
