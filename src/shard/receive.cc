// Dispatches incoming frames to their groups, and fills outgoing frames over a whole pass.
#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "shard/host.h"
#include "time/skew_guard.h"

namespace distkv::shard {

using base::Result;
using world::Address;
using world::Task;

namespace {

// A frame is sent when it reaches this size. A single message may be larger.
constexpr std::size_t kFrameBytes = std::size_t{1} << 20;
static_assert(kFrameBytes <= base::limits::kFrameBytesMax - base::limits::kValueBytesMax,
              "beside the largest entry there is room for a frame that is not full yet");

// The estimated size of an item without entries or snapshot data.
constexpr std::size_t kEnvelopeBytes = 256;

// Limits warnings: a leader with a wrong clock asks again and again, for all its groups.
constexpr time::Duration kComplainsEvery = 10s;

}  // namespace

void Host::receive(const world::Frame& frame) {
    Result<std::vector<Item>> items = decode_frame(frame.payload);
    if (!items) {
        ++counts_.frames_refused;
        world_.mark(world::Mark::kFrameMalformed);
        return;
    }
    for (Item& item : *items) {
        std::visit([&](auto& what) { take(frame.from, what); }, item);
    }
}

void Host::take(Address from, GroupMessage& item) {
    Group* const group = at(item.group);
    if (group != nullptr && finds_room(*group, item.message)) {
        refuse_future(from, *group, item.message);
        step(*group, std::move(item.message));
    }
}

// On a full disk, drops new proposals, except those before a no-op or membership entry, which must
// be written. The core must not see them: it would have to persist them before its next vote.
// Returns false if nothing is left of the message. The leader will resend it.
bool Host::finds_room(const Group& group, raft::Message& message) const {
    std::vector<raft::Entry>& entries = message.entries;
    if (there_is_room_ || entries.empty()) {
        return true;
    }
    while (!entries.empty() && entries.back().kind == raft::EntryKind::kNormal &&
           !group.core.log().holds(entries.back().position())) {
        entries.pop_back();
    }
    return !entries.empty();
}

// A promised ceiling binds all later leaders, so a new one must be near the present time, or not
// far above the group's last one. Otherwise it is removed; the rest of the message still counts.
void Host::refuse_future(Address from, const Group& group, raft::Message& message) {
    const time::Hlc before = group.ceiling_written.value_or(time::Hlc{});
    if (message.kind != raft::MessageKind::kHeartbeat || message.ceiling <= before ||
        message.ceiling <= before.ahead_by(time::SkewLimits{}.refusal) ||
        message.ceiling <= services_.ceiling_max(from)) {
        return;
    }
    if (world_.mono_now() >= complain_again_) {
        complain_again_ = world_.mono_now() + kComplainsEvery;
        world_.log().warn("ceiling_refused", {{"node", from.node},
                                              {"group", group.id},
                                              {"ceiling", time::to_string(message.ceiling)}});
    }
    message.ceiling = {};
}

void Host::send(Group& group, const raft::Message& message) {
    const auto to = services_.address_of(group.id, message.to);
    if (services_.sent) {
        services_.sent(group.id, message);
    }
    if (!to) {
        return;
    }
    ++counts_.messages_sent;
    encode(group.id, message, outbox(*to, raft::cost_of(message)));
}

void Host::send(Address to, const Item& item) {
    const auto* chunk = std::get_if<SnapshotChunk>(&item);
    encode(item, outbox(to, chunk == nullptr ? kEnvelopeBytes : chunk->bytes.size()));
}

// Returns the frame for the next item, which has about `bytes` bytes.
base::Encoder& Host::outbox(Address to, std::size_t bytes) {
    base::Encoder& frame = outboxes_[to];
    if (!frame.view().empty() && frame.view().size() + bytes > kFrameBytes) {
        flush(to, frame);
    }
    if (frame.view().empty()) {
        frame.fixed(kFrameVersion);
    }
    return frame;
}

// If the network's outbox is full, the frame is dropped, like any lost frame. Its contents will be
// asked for again.
void Host::flush(Address to, base::Encoder& frame) {
    ++counts_.frames_sent;
    const Result<void> sent = world_.network().send(to, std::move(frame).take());
    frame = {};
    if (!sent) {
        ++counts_.frames_dropped;
        world_.mark(world::Mark::kOutboxFull);
    }
}

void Host::flush_outboxes() {
    for (auto& [to, frame] : outboxes_) {
        if (!frame.view().empty()) {
            flush(to, frame);
        }
    }
}

}  // namespace distkv::shard
