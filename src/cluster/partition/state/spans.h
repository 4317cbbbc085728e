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
    // the end of their tick (write/ticks.h).
    static constexpr std::size_t kKeptMax = 64;

    std::vector<Span> all;  // Invariant: ascending. Those of transactions may overlap.

    void add(Span span);
    // Returns the first moment from `at` on that is within no span.
    [[nodiscard]] Hlc moment_for(Hlc at) const;

    bool operator==(const Spans&) const = default;
};

}  // namespace distkv::partition
