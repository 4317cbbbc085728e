// A sample of the requests that a leader serves. It tells whether a split would help (decision 76).
#pragma once

#include "model/request.h"

namespace distkv::partition {

class Traffic {
public:
    // One operation in so many is looked at. It is prime, so that clients that take keys in turn do
    // not always show the same one.
    static constexpr std::uint64_t kSampledEvery = 31;

    struct Sample {
        std::array<std::uint64_t, 2> keys{};  // Those in the lower half, and in the upper one.
        std::uint64_t writes = 0;
        // The writes that a split would make transactions, or pipelines of several stages.
        std::uint64_t crossing = 0;

        [[nodiscard]] std::uint64_t all_keys() const { return keys[0] + keys[1]; }
        Sample& operator+=(const Sample& more);
    };

    void note(model::SlotRange slots, SlotId slot) {
        if (to_skip_-- == 0) {
            to_skip_ = kSampledEvery - 1;
            add(slots, slot);
        }
    }
    void note(model::SlotRange slots, const model::Request& request) {
        if (to_skip_ < request.ops.size()) {
            add(slots, request);
        }
        to_skip_ -= request.ops.size();
    }
    // Returns the sample since the last call.
    Sample take() { return std::exchange(sample_, {}); }

private:
    void add(model::SlotRange slots, SlotId slot);
    void add(model::SlotRange slots, const model::Request& request);

    std::uint64_t to_skip_ = 0;
    Sample sample_;
};

}  // namespace distkv::partition
