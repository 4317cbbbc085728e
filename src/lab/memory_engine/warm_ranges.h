// The recently prefetched ranges, in which the engine does not pretend that a lookup would block.
// It holds kRangesMax of them, and evicts the oldest, like a real cache.
#pragma once

#include "base/prelude.h"

namespace distkv::memory_engine {

class WarmRanges {
public:
    static constexpr std::size_t kRangesMax = 256;

    // The keys from `from` to `to`, both included; without `to` there is no end.
    void add(Bytes from, std::optional<Bytes> to) {
        if (ranges_.size() == kRangesMax) {
            ranges_.pop_front();
        }
        ranges_.push_back({std::move(from), std::move(to)});
    }

    // Whether all keys from `from` to `to` are warm.
    [[nodiscard]] bool covers(ByteView from, std::optional<ByteView> to) const {
        return std::ranges::any_of(ranges_, [&](const Warm& warm) {
            return warm.from <= from && (!warm.to || (to && *to <= *warm.to));
        });
    }

private:
    struct Warm {
        Bytes from;
        std::optional<Bytes> to;
    };
    std::deque<Warm> ranges_;
};

}  // namespace distkv::memory_engine
