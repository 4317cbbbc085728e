// A failover with loss cuts all partitions of a keyspace at one stamp (decision 27). So a branch
// must be able to take back its latest writes. Cuts is the replicated state that allows this.
//
//     varint  firm stamp, last closed stamp; number of cuts, then of each, ascending: epoch, stamp
#pragma once

#include "base/codec.h"
#include "time/hlc.h"

namespace distkv::partition {

// A branch can take back writes up to this long before its closed time.
inline constexpr Duration kCutReach = std::chrono::seconds(10);

struct Cuts {
    // Writes up to this are never taken back. Every replica keeps what later writes replace.
    Hlc firm;
    // The closed time of a branch whose home is silent, else 0. Its next leader needs it.
    Hlc last_closed;
    // By epoch: writes of that epoch or an earlier one were taken back above that stamp.
    std::map<std::uint64_t, Hlc> made;

    // Returns what `firm` becomes once the branch has every write up to `closed`.
    [[nodiscard]] Hlc firm_at(Hlc closed) const;
    [[nodiscard]] bool took_back(std::uint64_t epoch, Hlc at) const;

    void encode(base::Encoder& out) const;
    static Result<Cuts> decode(base::Decoder& in);

    bool operator==(const Cuts&) const = default;
};

}  // namespace distkv::partition
