// Frames on their way to one peer, encoded, bounded by limits::kPeerOutboxBytesMax. Small frames
// share chunks, so that a pass of the reactor leaves in one system call; a large payload is a chunk
// of its own and is never copied.
#pragma once

#include "time/instant.h"

namespace distkv::os {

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

}  // namespace distkv::os
