// When the home cannot be reached, a branch takes what it lacks from another region's, which may
// still hear of it, or has heard more before the home was lost.
//
//     branch that hears nothing ── where I am, of each ──► branch elsewhere
//                               ◄── what it has taken over behind that, and how old it can be ──
//
// Positions are those of the home's log, whoever passes its entries on. Nothing is remembered here:
// what comes twice, or late, changes nothing (partition/entry.h, Followed). Ages add up.
//
// The question:
//
//     byte    version, 1
//     varint  number of branches, then of each: group that asks, group that is followed, position
//
// The answer is packed (packer.h):
//
//     byte    version, 1
//     varint  number of ages, one for each part, in nanoseconds
//     ...     a parcel (parcel.h)
#pragma once

#include <map>
#include <set>
#include <vector>

#include "stream/packer.h"
#include "stream/parcel.h"
#include "stream/parts.h"
#include "world/scope.h"

namespace distkv::stream {

// One branch that asks.
struct Lacking {
    base::GroupId group;
    base::GroupId source;
    std::uint64_t after = 0;

    bool operator==(const Lacking&) const = default;
};
base::Bytes encode(const std::vector<Lacking>& lacking);
base::Result<std::vector<Lacking>> decode_lacking(base::ByteView bytes);

struct Relayed {
    std::vector<time::Duration> ages;  // Of each part that has all.
    Parcel parcel;

    bool operator==(const Relayed&) const = default;
};
base::Bytes encode(const Relayed& relayed);
base::Result<Relayed> decode_relayed(base::ByteView bytes);

class Relay {
public:
    explicit Relay(Parts parts);

    // Until it is ended.
    world::Task<void> run();

private:
    // Where the entries of a branch's own log stand that follow a position of the home's.
    struct Place {
        std::uint64_t life = 0;
        base::GroupId source;     // The home,
        std::uint64_t after = 0;  // and a place in its log.
        std::uint64_t index = 0;  // Of ours.
    };

    // From where on the log of a branch is kept, and from where on after the next look.
    struct Kept {
        std::uint64_t from = 0;
        std::uint64_t next = 0;
        time::Hlc newest;  // The last write up to `next`.
    };

    world::Task<base::Result<base::Bytes>> serve(base::Bytes question);
    world::Task<base::Result<Part>> passed_on(const Lacking& lacking, base::GroupId mine,
                                              std::size_t bytes_max);
    world::Task<base::Result<std::uint64_t>> find(base::GroupId mine, base::GroupId source,
                                                  std::uint64_t after);

    [[nodiscard]] std::map<base::NodeId, std::vector<Lacking>> silent_ones();
    void ask_all();
    void keep_logs();
    world::Task<void> ask(base::NodeId node, std::vector<Lacking> lacking);
    world::Task<base::Result<bool>> take(base::Bytes answer, time::MonoTime asked_at,
                                         const std::vector<Lacking>& lacking);

    Parts parts_;
    Packer packer_;
    std::map<base::GroupId, Place> places_;            // By the group that asks.
    std::map<base::GroupId, time::MonoTime> relayed_;  // Who goes on asking, until when.
    std::set<base::NodeId> asked_;                     // Who has not answered yet.
    std::map<base::GroupId, Kept> kept_;
    std::size_t turn_ = 0;    // Whom to ask next, where there are several.
    world::Scope under_way_;  // End first.
};

}  // namespace distkv::stream
