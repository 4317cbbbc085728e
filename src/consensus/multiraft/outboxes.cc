#include "multiraft/outboxes.h"

#include "multiraft/group.h"

namespace distkv::multiraft {

using world::Address;

namespace {

// A frame is sent when it reaches this size. A single message may be larger.
constexpr std::size_t kFrameBytes = std::size_t{1} << 20;
static_assert(kFrameBytes <= base::limits::kFrameBytesMax - base::limits::kValueBytesMax,
              "beside the largest entry there is room for a frame that is not full yet");

// The estimated size of an item without entries or snapshot data.
constexpr std::size_t kEnvelopeBytes = 256;

}  // namespace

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
