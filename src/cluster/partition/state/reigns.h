// Which homes have written what a branch holds.
//
// A reign is the time during which one branch is the home. It begins with what that branch held
// then, and adds one log, along which stamps ascend. So the list of reigns and the newest stamp
// name a state exactly, and two branches can tell from them where their histories part.
//
//     varint  number of reigns, then of each: varint epoch, stamp inherited, stamp above
#pragma once

#include "model/origin.h"
#include "time/hlc.h"

namespace distkv::partition {

// When an active partition gets a single home, each branch ends its history at a stamp of its own:
// the stamp of the change plus the id of its region. The home adds this instead, so that its stamp
// is the greatest (Stager::stage_new_mode).
inline constexpr std::uint64_t kHomeAboveChangeOfMode = model::kRegionIdMax + 1;

struct Reign {
    std::uint64_t epoch = 0;  // The epoch in which it began; 0 for the partition's founder.
    Hlc inherited;            // The newest write of earlier reigns that it has: their cutoff.
    Hlc above;                // All its own writes are stamped above this.

    bool operator==(const Reign&) const = default;
};

// How far a branch has come. Equal tips mean equal keys. As with the ends of Raft's logs, a greater
// tip has all acknowledged writes that a smaller one has.
struct Tip {
    std::uint64_t reign = 0;
    Hlc newest;

    auto operator<=>(const Tip&) const = default;
};

class Reigns {
public:
    static constexpr std::size_t kReignsMax = 256;  // Older ones are forgotten.

    void add(const Reign& next);
    [[nodiscard]] const Reign& last() const { return reigns_.back(); }
    [[nodiscard]] const std::vector<Reign>& all() const { return reigns_; }
    // Returns the reign that has written what the branch holds with that stamp.
    [[nodiscard]] const Reign& at(Hlc stamp) const;

    // A branch has these reigns, and writes up to `newest`. Returns the stamp up to which a home
    // with the reigns `home` has the same writes; the branch's later ones are orphans. Returns
    // zero if the two remember no common reign.
    [[nodiscard]] Hlc cutoff(Hlc newest, const Reigns& home) const;

    // Whether that branch is of an earlier reign, and holds exactly what the home began with.
    [[nodiscard]] bool may_join(Hlc newest, const Reigns& home) const;

    void encode(base::Encoder& out) const;
    static Result<Reigns> decode(base::Decoder& in);

    bool operator==(const Reigns&) const = default;

private:
    std::vector<Reign> reigns_{Reign{}};  // Never empty; epochs ascend.
};

// ---- Tenures

// A *tenure* is the time during which one replica leads its group in one epoch. It ends when any of
// these members changes.
struct Tenure {
    std::uint64_t life = 0;   // Of the replica (multiraft::GroupView::life).
    std::uint64_t term = 0;   // Of Raft.
    std::uint64_t epoch = 0;  // Of the applied GroupState.

    bool operator==(const Tenure&) const = default;
};

// Which leaders have written what a replica holds.
//
// A group that goes back to older disks stays in its reign, and uses its log positions
// again. But it needs a new leader, and stamps are not used again. So the first stamp of each
// leader names its tenure, and two replicas tell from their lists where their histories part.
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
