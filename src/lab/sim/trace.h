// The fingerprint of a run: every event, with its time, place and payload, folded into one number.
// Two runs of a seed must have the same; one changed byte anywhere gives another.
#pragma once

#include "sim/true_time.h"

namespace distkv::sim {

// The numbers enter the hash: changing one changes the hash of every seed.
enum class TraceKind : std::uint8_t {
    kSend = 1,
    kDeliver,
    kWake,
    kDiskDone,
    kReactorMessage,
    kStart,
    kCrash,
    kFault,
    kStreamArrives = 10,
    kStreamAnswers,
    kStreamBreaks,
};

// Receives what a run tells, one line at a time.
using Lines = std::function<void(std::string_view line)>;

class Trace {
public:
    void add(TrueTime at, TraceKind kind, NodeId node, std::uint64_t detail, ByteView payload = {});

    [[nodiscard]] std::uint64_t hash() const { return hash_; }

private:
    std::uint64_t hash_ = 0;
};

std::string hash_text(std::uint64_t hash);  // Sixteen hexadecimal digits.

}  // namespace distkv::sim
