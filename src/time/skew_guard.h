// The two limits on how far ahead of our own wall clock a remote stamp may be.
//
//   own wall        + lease limit             + refusal limit
//   ----|------------------|--------------------------|---------------->
//       accepted           accepted, but the pair     refused: an error that names the offender
//                          has lost its promises
//                          about wall time
//
// The guard keeps no state, so a refused stamp cannot contaminate anything. Ask it before
// HlcClock::receive(). It applies where stamps enter a node and where they are made, never to log
// entries: those were judged once, and every replica must apply the same ones.
//
// Stamps in the past are never refused. They cannot push our clock (receive() takes the maximum),
// an honest message may be old by any queue or partition, and a slow clock hurts only its owner:
// it is named by the clock judge, and its writes are lifted above what they answer by receive().
#pragma once

#include <cstdint>

#include "base/id.h"
#include "base/result.h"
#include "time/hlc.h"

namespace distkv::time {

struct SkewLimits {
    Duration refusal = 60s;
    Duration lease = 500ms;
};

enum class SkewVerdict : std::uint8_t {
    kAccept,
    // Data keeps flowing; leases and timestamp-ordered promises between the two are off.
    kLeaseLost,
};

class SkewGuard {
public:
    // Requires 0 <= lease <= refusal. Call validate() first on limits from a configuration.
    explicit SkewGuard(SkewLimits limits = {});

    static base::Result<void> validate(SkewLimits limits);

    // Judges a stamp of `from` that arrived when our wall showed `own`. kInvalid means refused.
    [[nodiscard]] base::Result<SkewVerdict> judge(WallTime own, Hlc remote,
                                                  base::NodeId from) const;

    [[nodiscard]] const SkewLimits& limits() const { return limits_; }

private:
    SkewLimits limits_;
};

}  // namespace distkv::time
