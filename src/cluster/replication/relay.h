// When a branch cannot reach the home, it fetches the missing entries from another region's branch.
// That one may still hear the home, or may have received more before the home was lost.
//
//     branch that hears nothing ── where I am, of each ──► branch elsewhere
//                               ◄── what it has taken over behind that, and how old it can be ──
//
// Positions are always those of the home's log, in one reign: a home that was on an old disk
// between two reigns uses positions again. Nothing is durable here: duplicate or late entries
// change nothing (partition/state/entry.h, Followed). The asking branch counts its age from when it
// asked, plus the age of the branch that answers, so a relay never makes data seem fresher than it
// is.
//
// The question:
//
//     byte    version, 1
//     varint  number of branches, then of each: group that asks, group that is followed, position,
//             epoch of the reign
//
// The answer is packed (packer.h):
//
//     byte    version, 1
//     varint  number of ages, one for each part, in nanoseconds
//     ...     a batch (batch.h)
#pragma once

#include "replication/batch.h"
#include "replication/packer.h"
#include "replication/parts.h"
#include "world/scope.h"

namespace distkv::replication {

// A branch that asks for the entries after a position of the home's log.
struct CatchUpRequest {
    GroupId group;
    GroupId source;
    std::uint64_t after = 0;
    std::uint64_t reign = 0;

    bool operator==(const CatchUpRequest&) const = default;
};
Bytes encode(const std::vector<CatchUpRequest>& lacking);
Result<std::vector<CatchUpRequest>> decode_catch_up_requests(ByteView bytes);

struct Relayed {
    std::vector<Duration> ages;  // One per part; meaningful only if the part is_all.
    ReplicationBatch batch;

    bool operator==(const Relayed&) const = default;
};
Bytes encode(const Relayed& relayed);
Result<Relayed> decode_relayed(ByteView bytes);

class Relay {
public:
    explicit Relay(Parts parts);

    // Runs until it is cancelled.
    Task<void> run();

private:
    // Caches where a branch's own log continues after a position of the home's log.
    struct ResumePoint {
        std::uint64_t life = 0;
        GroupId source;           // The home.
        std::uint64_t after = 0;  // A position in the home's log.
        std::uint64_t index = 0;  // The index in our own log.
    };

    // A branch's log is kept after `from`. When the window next advances, `next` becomes `from`.
    struct Kept {
        std::uint64_t from = 0;
        std::uint64_t next = 0;
        Hlc newest;  // The last write up to `next`.
    };

    Task<Result<Bytes>> serve(peer::Call& call, Bytes question);
    Task<Result<Part>> entries_after(const CatchUpRequest& lacking, GroupId mine,
                                     std::size_t bytes_max);
    Task<Result<std::uint64_t>> find(GroupId mine, GroupId source, std::uint64_t after);

    [[nodiscard]] std::map<world::Address, std::vector<CatchUpRequest>> silent_ones();
    void ask_all();
    void keep_logs();
    Task<void> ask(world::Address at, std::vector<CatchUpRequest> lacking);
    Task<Result<bool>> take(Bytes answer, MonoTime asked_at,
                            const std::vector<CatchUpRequest>& lacking);

    Parts parts_;
    Packer packer_;
    std::map<GroupId, ResumePoint> resume_points_;  // By the group that asks.
    std::map<GroupId, MonoTime> relayed_;           // Until when each branch goes on asking.
    std::set<world::Address> asked_;                // Nodes that have not answered yet.
    std::map<GroupId, Kept> kept_;
    std::size_t turn_ = 0;    // Rotates among the branches that can be asked.
    world::Scope under_way_;  // Declared last, so its tasks end before the members they use.
};

}  // namespace distkv::replication
