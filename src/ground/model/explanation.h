// A trace of a request, step by step: each layer adds what it decided and how long that took. A
// request carries one only if its client asked for it.
//
//     byte    version, 1
//     varint  steps, at most kStepsMax, then of each: bytes layer, bytes what, varint microseconds,
//             8 bytes stamp, 0: none
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "time/hlc.h"
#include "time/instant.h"

namespace distkv::model {

class Explanation {
public:
    static constexpr std::size_t kStepsMax = 256;

    struct Step {
        std::string layer;  // "partition"
        std::string what;   // "node 2, group 7: waited for the disk to bring in the keys"
        std::uint64_t took_us = 0;
        time::Hlc at;  // When it took effect; 0: it has no stamp.

        bool operator==(const Step&) const = default;
    };

    // Steps beyond kStepsMax are dropped.
    void add(Step step) {
        if (steps_.size() < kStepsMax) {
            steps_.push_back(std::move(step));
        }
    }
    void add(const Explanation& others);

    [[nodiscard]] const std::vector<Step>& steps() const { return steps_; }
    bool operator==(const Explanation&) const = default;

private:
    std::vector<Step> steps_;
};

std::uint64_t micros_since(time::MonoTime began, time::MonoTime now);

// "partition: node 2, group 7: ... (1.204 ms)"
std::string to_string(const Explanation::Step& step);

base::Bytes encode(const Explanation& explanation);
base::Result<Explanation> decode_explanation(base::ByteView bytes);

}  // namespace distkv::model
