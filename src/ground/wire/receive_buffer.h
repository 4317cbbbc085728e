// A contiguous buffer of bytes that have been received and not yet taken. Every stream decoder
// keeps its input in one.
//
// Bytes are moved at most a constant number of times however they arrive: the room doubles, and
// what is left moves to the front only when space runs out behind. What has been taken stays in
// place until space() or feed(), so views of it live that long.
#pragma once

#include "base/prelude.h"

namespace distkv::wire {

class ReceiveBuffer {
public:
    // Room for the next read, at least `bytes_min`; filled() says how much of it was used.
    std::span<char> space(std::size_t bytes_min);
    void filled(std::size_t bytes);
    void feed(ByteView bytes);

    [[nodiscard]] const char* data() const { return bytes_.get() + begin_; }
    [[nodiscard]] char* data() { return bytes_.get() + begin_; }
    [[nodiscard]] std::size_t size() const { return end_ - begin_; }
    [[nodiscard]] ByteView view() const { return {data(), size()}; }
    [[nodiscard]] std::size_t capacity() const { return capacity_; }

    void take(std::size_t bytes) {
        CHECK(bytes <= size());
        begin_ += bytes;
    }

    // Removes the bytes from `from` to `to`, and closes the gap.
    void erase(std::size_t from, std::size_t to);
    // Gives back the room of earlier messages, so that a limit on size() bounds the memory too.
    void shrink();

private:
    void make_room(std::size_t bytes_min);

    std::unique_ptr<char[]> bytes_;
    std::size_t capacity_ = 0;
    std::size_t begin_ = 0;
    std::size_t end_ = 0;
};

}  // namespace distkv::wire
