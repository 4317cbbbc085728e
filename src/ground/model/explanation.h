// A trace of a request, step by step: each layer adds what it did and how long that took. A
// request carries one only if its client asked for it.
//
// Steps are data; to_string() alone turns them into words.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "time/hlc.h"
#include "time/instant.h"

namespace distkv::model {

enum class StepKind : std::uint8_t {
    kAsked,  // The coordinator made one attempt. All later kinds are steps of a replica.
    kConfirmedLeader,
    kCaughtUp,
    kFoundInMemory,  // The memory tier had all keys of a read.
    kFoundInStore,
    kRead,
    kCommitted,
    kReplicated,
    kLoadedKeys,
    kAwaitedWrite,
    kAwaitedCeiling,
    kAwaitedClock,
    kAwaitedStandby,
    kYielded,
    kAwaitedLock,
    kCommitWait,
    kAskedMajority,
    kQueued,  // These five are the steps of a transaction's driver.
    kFetched,
    kPrepared,
    kDecided,
    kAborted,
};

struct Step {
    StepKind kind = StepKind::kAsked;
    base::NodeId node = {};    // Where the step was taken.
    base::GroupId group = {};  // 0 for kFoundInMemory and kFoundInStore.
    base::NodeId asked = {};   // For kAsked: where the attempt went,
    std::string error = {};    // and why it failed; empty if it did not. Also for kAborted.
    std::uint64_t index = 0;   // For kCommitted: the entry,
    std::uint64_t term = 0;    // and its term.
    std::uint64_t count = 0;   // For a driver's step: how many requests or partitions.
    std::uint64_t took_us = 0;
    time::Hlc at = {};  // When it took effect; 0: it has no stamp.

    bool operator==(const Step&) const = default;
};

class Explanation {
public:
    static constexpr std::size_t kStepsMax = 256;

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
std::string to_string(const Step& step);

base::Bytes encode(const Explanation& explanation);
base::Result<Explanation> decode_explanation(base::ByteView bytes);

}  // namespace distkv::model
