// All links of the planet. A frame takes its time from distance, bandwidth and jitter; faults lose,
// repeat, delay or reorder it, and cuts stop it. Without such faults a link keeps order, as a TCP
// connection does.
#pragma once

#include "sim/stage.h"
#include "world/network.h"

namespace distkv::sim {

struct LinkShape {
    Duration delay{};       // One way.
    Duration jitter_max{};  // Applies to every frame, whatever the weather.
    std::uint64_t bytes_per_second = 125'000'000;
};

class Fabric {
public:
    // Returns false if the receiver has no room now. The frame is then offered again later, before
    // those behind it.
    using Deliver = std::function<bool(const world::Frame& frame)>;

    explicit Fabric(Stage& stage) : stage_(stage) {}

    void set_link(NodeId from, NodeId to, LinkShape shape);
    [[nodiscard]] const LinkShape& link(NodeId from, NodeId to) const;

    // A node that is down has no receiver; frames to it vanish.
    void attach(world::Address at, Deliver deliver) {
        receivers_[at] = std::move(deliver);
        ++starts_[at];
    }
    void detach(world::Address at) { receivers_.erase(at); }

    // Delivers forged bytes as if they came from `from`.
    void inject(world::Address from, world::Address to, Bytes payload) {
        arrive(to, {from, std::move(payload)});
    }

    Result<void> send(world::Address from, world::Address to, Bytes payload);
    [[nodiscard]] std::size_t backlog_bytes(NodeId from, NodeId to);

    // Cuts are counted, so that overlapping ones end one by one.
    void cut(NodeId from, NodeId to) { ++cuts_[{from, to}]; }
    void mend(NodeId from, NodeId to);
    [[nodiscard]] bool is_cut(NodeId from, NodeId to) const;

    // Divides the link's bandwidth by `divisor`, until called again with 1.
    void slow_down(NodeId from, NodeId to, std::uint64_t divisor);

    // For streams (see pipe.h). For frames, send() takes all this into account.
    [[nodiscard]] bool knows(NodeId from, NodeId to) const { return links_.contains({from, to}); }
    [[nodiscard]] std::uint64_t bytes_per_second(NodeId from, NodeId to) const {
        return links_.at({from, to}).bytes_per_second();
    }

    void mend_everything();

    // If set, it sees each frame that is sent, also one that is then lost.
    std::function<void(NodeId from, NodeId to, ByteView payload)> tap;

private:
    using Pair = std::pair<NodeId, NodeId>;

    struct Link {
        LinkShape shape;
        std::uint64_t slowdown = 1;
        TrueTime busy_until{};    // The sender's end is occupied with earlier frames.
        TrueTime last_arrival{};  // Keeps frames in order. Ignores those held back.
        TrueTime latest{};        // Includes frames that the reorder fault has held back.

        [[nodiscard]] std::uint64_t bytes_per_second() const {
            return std::max<std::uint64_t>(1, shape.bytes_per_second / slowdown);
        }
    };

    TrueTime arrival_of(Link& link, std::size_t bytes);
    void launch(TrueTime at, world::Address to, world::Frame frame);
    void launch_copy(TrueTime at, world::Address to, world::Frame frame);
    void arrive(world::Address to, world::Frame frame);
    void offer_again(NodeId from, world::Address to);

    Stage& stage_;
    std::map<Pair, Link> links_;
    std::map<Pair, int> cuts_;
    std::map<world::Address, Deliver> receivers_;
    std::map<world::Address, std::uint64_t> starts_;  // How often each receiver has started.
    // Arrived, and not yet taken by a receiver without room.
    std::map<std::pair<NodeId, world::Address>, std::deque<world::Frame>> held_up_;
};

}  // namespace distkv::sim
