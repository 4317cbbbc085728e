// A request with thousands of writes has stamps in several microseconds. But they all lie in one
// *tick* of 256 microseconds, and BEGIN takes the end of a tick as its moment. So that moment is
// within no span (state/spans.h), and never has to move after the client has seen replies.
#pragma once

#include "time/hlc.h"

namespace distkv::partition {

inline constexpr std::uint64_t kStampsOfTick = std::uint64_t{256} << Hlc::kCounterBits;

constexpr Hlc end_of_tick(Hlc at) {
    return {at.word | (kStampsOfTick - 1)};
}

// Returns the end of the last tick that is over at that stamp; 0 if none is.
constexpr Hlc last_whole_tick(Hlc at) {
    return at.word < kStampsOfTick ? Hlc{} : end_of_tick({at.word + 1 - kStampsOfTick});
}

// If this returns false, the request must run again, above the end of the tick of `first`.
inline Result<bool> stays_in_tick(Hlc first, Hlc last) {
    if (last.word - first.word >= kStampsOfTick / 2) {
        return fail(Errc::kInvalid, "the request has more than " +
                                        std::to_string(kStampsOfTick / 2) + " writes; split it");
    }
    return last <= end_of_tick(first);
}

}  // namespace distkv::partition
