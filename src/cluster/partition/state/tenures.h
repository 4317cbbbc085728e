// Which leaders have written what a replica holds.
//
// A group that goes back to older disks stays in its reign (reigns.h), and uses its log positions
// again. But it needs a new leader, and stamps are not used again. So the first stamp of each
// leader names its tenure, and two replicas tell from their lists where their histories part.
#pragma once

#include "base/fields.h"
#include "time/hlc.h"

namespace distkv::partition {

struct Tenures {
    static constexpr std::size_t kKeptMax = 256;  // Older ones are forgotten.

    struct Start {
        Hlc inherited;  // The write before the first.
        Hlc first;

        bool operator==(const Start&) const = default;
    };
    std::vector<Start> all;  // Ascending.

    // Removes the tenures after `next.inherited`, whose writes were taken back. Then adds `next`,
    // unless it has no first write.
    void go_on(const Start& next);

    // Compares the writes up to `until` with those of a later history that ends at `their_newest`.
    // If that lacks some, returns the stamp up to which it has all. A fork older than either
    // list is not found.
    [[nodiscard]] std::optional<Hlc> fork(Hlc until, const Tenures& theirs, Hlc their_newest) const;

    bool operator==(const Tenures&) const = default;
};

//     varint  number of tenures, then of each: 8 bytes inherited, 8 bytes first
void fields(auto& f, base::Like<Tenures> auto& tenures) {
    f.list(tenures.all, Tenures::kKeptMax, "tenure",
           [](auto& f, auto& start) { f(start.inherited, start.first); });
}

}  // namespace distkv::partition
