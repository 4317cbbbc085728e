// Frames between reactors, of this node or of others.
//
// Delivery is best effort, and the protocols above must not assume more. A frame may be lost,
// arrive after a later one, or arrive twice (but only within one run of the receiver: frames in
// flight to a process are lost with it). It never arrives damaged (both worlds check a sum) or in
// part. Nothing here says whether the peer is up: only an answer does.
#pragma once

#include <compare>

#include "world/scheduler.h"
#include "world/task.h"

namespace distkv::world {

class World;

struct Address {
    NodeId node;
    base::ReactorId reactor;

    auto operator<=>(const Address&) const = default;
};

std::string to_string(const Address& address);  // "7.0"

// The reactor that runs what a node has once: the directory, probes and planning.
constexpr Address control_address(NodeId node) {
    return {node, {0}};
}

// Returns where a node has its replica of a group, by the directory. The first reactor answers for
// a node that has none.
constexpr Address replica_address(const auto& directory, GroupId group, NodeId node) {
    return {node, directory.reactor_of(group, node).value_or(base::ReactorId())};
}

struct Frame {
    Address from;
    Bytes payload;
};

// Frames in order, in a ring that only grows: a deque allocates a block for every ten frames.
class FrameQueue {
public:
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] bool empty() const { return size_ == 0; }

    // Appends a slot, and returns it for the caller to fill.
    Frame& push() {
        if (size_ == slots_.size()) {
            grow();
        }
        return slots_[(first_ + size_++) & (slots_.size() - 1)];
    }
    Frame pop() {
        Frame frame = std::move(slots_[first_]);
        first_ = (first_ + 1) & (slots_.size() - 1);
        --size_;
        return frame;
    }

private:
    void grow();

    std::vector<Frame> slots_;  // Its size is a power of two, or zero.
    std::size_t first_ = 0;
    std::size_t size_ = 0;
};

// Frames that have arrived and are not taken yet, bounded by limits::kInbox...; one task receives.
class Inbox {
public:
    explicit Inbox(Scheduler& scheduler) : scheduler_(scheduler) {}

    [[nodiscard]] bool has_room() const {
        return frames_.size() < base::limits::kInboxFramesMax &&
               bytes_ < base::limits::kInboxBytesMax;
    }
    void push(Frame frame) {
        bytes_ += frame.payload.size();
        frames_.push() = std::move(frame);
        wake_receiver();
    }
    void push(const Address& from, ByteView payload) {
        bytes_ += payload.size();
        Frame& slot = frames_.push();
        slot.from = from;
        slot.payload = Bytes(payload);
        wake_receiver();
    }

    // Called when the last frame has been taken. The real network then hands over more of what it
    // holds, a few frames at a time: their memory is still in the cache when they are taken.
    void on_empty(std::function<void()> refill) { on_empty_ = std::move(refill); }

    struct Receive {
        Inbox& inbox;
        Waiter waiter;

        [[nodiscard]] bool await_ready() const { return !inbox.frames_.empty(); }
        template <class P>
        void await_suspend(std::coroutine_handle<P> waiting) {
            inbox.expect_no_other_receiver();
            waiter.capture(waiting);
            inbox.receiver_.push_back(waiter);
        }
        Frame await_resume() { return inbox.pop(); }
    };

    [[nodiscard]] std::size_t size() const { return frames_.size(); }

private:
    void wake_receiver() {
        if (!receiver_.empty()) {
            scheduler_.wake(receiver_.front());
        }
    }
    void expect_no_other_receiver() const;
    Frame pop() {
        CHECK(!frames_.empty());
        Frame frame = frames_.pop();
        bytes_ -= frame.payload.size();
        if (frames_.empty() && on_empty_) {
            on_empty_();
        }
        return frame;
    }

    Scheduler& scheduler_;
    FrameQueue frames_;
    std::size_t bytes_ = 0;
    WaitList receiver_;
    std::function<void()> on_empty_;
};

class Network {
public:
    explicit Network(Scheduler& scheduler) : inbox_(scheduler) {}
    virtual ~Network() = default;
    Network(const Network&) = delete;
    Network& operator=(const Network&) = delete;

    // Sets the endpoint of a peer's node, "host:port" (see stream.h), which send() needs. Call it
    // again if the node moves. kInvalid: the endpoint is malformed, or there are too many peers.
    virtual Result<void> introduce(Address peer, std::string endpoint) = 0;

    // Queues a frame and returns at once. Errors: kRetry when the outbox towards that peer is full
    // (nothing was queued; room() tells when to try again), or when the peer has not been
    // introduced yet; kInvalid when the frame is too large.
    virtual Result<void> send(Address to, Bytes payload) = 0;

    // Like send(), for a large frame that is independent of the frames around it. It does not hold
    // up the frames of send(), and either may overtake the other.
    virtual Result<void> send_aside(Address to, Bytes payload) {
        return send(to, std::move(payload));
    }

    // Waits until the outbox towards a peer is at most half full.
    virtual Task<void> room(Address to) = 0;

    // Waits for the next frame. Only one task of a reactor may receive.
    Inbox::Receive receive() { return {inbox_, {}}; }

protected:
    Inbox& inbox() { return inbox_; }
    // Sends a frame to another reactor of this node.
    static Result<void> send_within(World& here, base::ReactorId to, Bytes payload);

private:
    Inbox inbox_;
};

}  // namespace distkv::world
