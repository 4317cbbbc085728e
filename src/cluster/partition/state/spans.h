// The past is read as of the end of a microsecond. But a request with thousands of writes has a
// *span* of stamps in several microseconds. A partition remembers these spans, and a moment within
// one moves to its end. So no read of the past shows half of a request.
#pragma once

#include "time/hlc.h"

namespace distkv::partition {

struct Span {
    Hlc first;
    Hlc last;

    [[nodiscard]] bool empty() const { return last == Hlc{}; }
    auto operator<=>(const Span&) const = default;
};

// Returns an empty span if the stamps lie in one microsecond.
constexpr Span span_of(Hlc first, Hlc last) {
    return last <= first.end_of_micro() ? Span() : Span{first, last};
}

struct Spans {
    // Beyond this, the oldest two become one. The moments between them then move too, but only to
    // the end of their tick (see below).
    static constexpr std::size_t kKeptMax = 64;

    std::vector<Span> all;  // Invariant: ascending. Those of transactions may overlap.

    void add(Span span);
    // Returns the first moment from `at` on that is within no span.
    [[nodiscard]] Hlc moment_for(Hlc at) const;

    bool operator==(const Spans&) const = default;
};

// A request with thousands of writes has stamps in several microseconds. But they all lie in one
// *tick* of 256 microseconds, and BEGIN takes the end of a tick as its moment. So that moment is
// within no span, and never has to move after the client has seen replies.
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
