#include "wire/receive_buffer.h"

#include <cstring>

namespace distkv::wire {
namespace {

// A buffer that has grown beyond this shrinks once it is nearly empty.
constexpr std::size_t kKeptBytesMax = std::size_t{256} << 10;

}  // namespace

std::span<char> ReceiveBuffer::space(std::size_t bytes_min) {
    if (begin_ == end_) {
        begin_ = end_ = 0;
    }
    const bool is_nearly_empty = size() == 0 || size() + bytes_min < capacity_ / 16;
    if (capacity_ > std::max(kKeptBytesMax, bytes_min) && is_nearly_empty) {
        shrink();
    }
    if (capacity_ - end_ < bytes_min) {
        make_room(bytes_min);
    }
    return {bytes_.get() + end_, capacity_ - end_};
}

void ReceiveBuffer::make_room(std::size_t bytes_min) {
    const std::size_t held = size();
    if (capacity_ < held + bytes_min || held > capacity_ / 2) {
        const std::size_t grown = std::max(held + bytes_min, 2 * held);
        auto larger = std::make_unique_for_overwrite<char[]>(grown);
        if (held > 0) {
            std::memcpy(larger.get(), data(), held);
        }
        bytes_ = std::move(larger);
        capacity_ = grown;
    } else {
        std::memmove(bytes_.get(), data(), held);
    }
    begin_ = 0;
    end_ = held;
}

void ReceiveBuffer::shrink() {
    constexpr std::size_t kSpareBytes = std::size_t{16} << 10;
    if (capacity_ > (2 * size()) + kSpareBytes) {
        ReceiveBuffer smaller;
        smaller.feed(view());
        *this = std::move(smaller);
    }
}

void ReceiveBuffer::filled(std::size_t bytes) {
    CHECK(bytes <= capacity_ - end_);
    end_ += bytes;
}

void ReceiveBuffer::erase(std::size_t from, std::size_t to) {
    CHECK(from <= to && to <= size());
    if (from < to) {
        std::memmove(data() + from, data() + to, size() - to);
        end_ -= to - from;
    }
}

void ReceiveBuffer::feed(ByteView bytes) {
    if (!bytes.empty()) {
        std::memcpy(space(bytes.size()).data(), bytes.data(), bytes.size());
        filled(bytes.size());
    }
}

}  // namespace distkv::wire
