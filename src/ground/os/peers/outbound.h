// A connection on which this reactor sends to one reactor of another node. Large frames get a
// second one, so that they do not hold up the others. It connects when there is something to send,
// and reconnects with a growing backoff while there still is.
//
//            send()              resolved             connected         hello answered
//     idle ─────────► resolving ─────────► connecting ─────────► hello ─────────► open
//      ▲                  │                    │                    │               │
//      │ nothing to send  └────────────┬───────┴────────────────────┴───────────────┘ fail()
//      └───────────────────────── backing off ──────► resolving, when there is
#pragma once

#include "os/peers/peering.h"
#include "time/instant.h"
#include "wire/frame.h"
#include "world/signal.h"

namespace distkv::os {

// Frames on their way to one peer, encoded, bounded by limits::kPeerOutboxBytesMax. Small frames
// share chunks, so that a pass of the reactor leaves in one system call; a large payload is a chunk
// of its own and is never copied.
class Outbox {
public:
    // Returns false, and queues nothing, if the outbox is full.
    [[nodiscard]] bool push(Bytes&& payload, MonoTime now);

    // Fills `pieces` with what to write next, and returns their number.
    std::size_t gather(std::span<ByteView> pieces) const;
    void sent(std::size_t bytes);

    // Call when the connection breaks. A partly sent frame is sent anew; earlier ones are gone.
    void rewind();

    // Returns the number of frames dropped. A partly sent frame is never dropped.
    std::size_t drop_older_than(MonoTime oldest);

    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    [[nodiscard]] bool empty() const { return bytes_ == 0; }

private:
    struct Chunk {
        std::unique_ptr<char[]>
            memory;  // Whole frames, or the header of one whose payload is body.
        std::size_t used = 0;
        Bytes body;
        MonoTime queued;

        [[nodiscard]] ByteView head() const { return {memory.get(), used}; }
        [[nodiscard]] std::size_t size() const { return used + body.size(); }
        [[nodiscard]] std::size_t frames() const;
    };

    void open_chunk(MonoTime now);
    void pop_chunk();
    void push_large(Bytes payload, MonoTime now);

    std::deque<Chunk> chunks_;
    Chunk* open_ = nullptr;          // The last chunk, while it takes small frames.
    std::unique_ptr<char[]> spare_;  // The memory of a sent chunk, kept for reuse.
    std::size_t sent_ = 0;           // Bytes of the first chunk that have been sent.
    std::size_t bytes_ = 0;
};

class Outbound final : public PollHandler {
public:
    Outbound(Peering& peering, const world::Address& peer, Endpoint endpoint, bool is_aside);
    ~Outbound();
    Outbound(const Outbound&) = delete;
    Outbound& operator=(const Outbound&) = delete;

    [[nodiscard]] const world::Address& peer() const { return peer_; }
    [[nodiscard]] const Endpoint& endpoint() const { return endpoint_; }

    // Call when the peer has moved. An open connection stays until it breaks. The backoff is reset,
    // since failures at the old endpoint say nothing about the new one.
    void set_endpoint(Endpoint endpoint);

    // Returns false, and queues nothing, if the outbox is full.
    [[nodiscard]] bool send(Bytes&& payload, MonoTime now) {
        flush_wanted_ = true;
        return peering_.options.extra_delay == nullptr ? outbox_.push(std::move(payload), now)
                                                       : send_far(std::move(payload), now);
    }

    // Writes what has been queued; connects when there is no connection.
    void flush(MonoTime now);

    [[nodiscard]] world::Signal& room_signal() { return room_signal_; }
    [[nodiscard]] bool at_most_half_full() const {
        return far_bytes_ + outbox_.bytes() <= base::limits::kPeerOutboxBytesMax / 2;
    }
    [[nodiscard]] bool flush_wanted() const { return flush_wanted_; }

    void on_ready(Ready ready) override;

private:
    enum class State : std::uint8_t { kIdle, kResolving, kConnecting, kHello, kOpen, kBackingOff };

    struct FarFrame {
        MonoTime due;  // When it may go into the outbox.
        Bytes payload;
    };
    bool send_far(Bytes&& payload, MonoTime now);
    void pass_on_far();

    void begin();
    void connect(Peering::Addresses found);
    void advance();
    Result<void> exchange_hello();
    Result<void> read_hello();
    Result<void> write_frames();
    Result<void> expect_silence();
    void fail(const Error& why);
    void back_off();
    void drop_stale(MonoTime now);
    void wake_if_room();

    Peering& peering_;
    const world::Address peer_;
    const bool is_aside_;
    Endpoint endpoint_;
    State state_ = State::kIdle;
    Outbox outbox_;
    std::deque<FarFrame> far_;  // In order, see NetworkOptions::extra_delay.
    std::size_t far_bytes_ = 0;
    Alarm far_alarm_;
    std::unique_ptr<Transport> transport_;
    Bytes hello_left_;
    wire::FrameDecoder decoder_{wire::kHelloBytes};
    std::size_t attempts_ = 0;
    Duration backoff_;
    Alarm alarm_;
    world::Signal room_signal_;
    std::shared_ptr<const bool> alive_ = std::make_shared<const bool>(true);
    bool writable_ = false;
    bool flush_wanted_ = false;
    bool absence_logged_ = false;
    bool refusal_logged_ = false;
};

}  // namespace distkv::os
