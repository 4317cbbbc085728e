// How a branch of an active keyspace stands to its *peers*, the partition's other branches.
#pragma once

#include "commands/workspace.h"
#include "model/context.h"
#include "model/version_vector.h"
#include "partition/state/group_state.h"

namespace distkv::partition {

// Returns what a branch has of each region's writes. Its own `seen` also counts its merges.
inline model::VersionVector shared_part(model::VersionVector seen) {
    seen.forget(model::kLocalOrigin);
    return seen;
}

// A node may have started on an old disk. If it wrote as the branch's origin, that origin would
// have two histories, and regions would differ for good. So until it has compared its data with all
// peers, it writes as a *stand-in*: an origin that only this start of the node uses.
inline constexpr std::uint64_t kFirstStandIn = std::uint64_t{1} << 31;
static_assert(model::kGroupIdMax + 1 < kFirstStandIn);

// The replicated part.
struct Peering {
    // Cells that were too many for one entry, in numbered pieces. Each piece is a hidden key.
    // Invariant: kept <= first <= end. The pieces before `first` were given up.
    struct Backlog {
        std::uint64_t kept = 0;
        std::uint64_t first = 0;
        std::uint64_t end = 0;
        std::uint64_t cells_done = 0;  // Of the piece `first`.
        // Set once all pieces are here. The branch then serves nothing until it has merged them,
        // and adds this to its `seen`.
        std::optional<model::VersionVector> brings;
        // The rest is only for the journal, and empty without one (decision 77).
        Hlc began = {};  // The stamp of the entry that has made the branch busy.
        // Keys that the journal must be given whole before the next cell, the last one first.
        std::vector<Bytes> unlabelled = {};
        Bytes next_piece = {};  // Where that one goes on, as in commands::Piece.

        bool operator==(const Backlog&) const = default;
    };
    Backlog backlog;
    model::VersionVector collected;  // Dead cells up to here may be gone.
    bool has_copy = false;           // It has merged its first difference.
    bool is_outdated = false;        // It has lost committed entries, and only sends from now on.
    // So many keys have elements to restore (commands/active/renewals.h). Other regions may know
    // nothing of them, so until then the branch is neither drained nor ready for another mode.
    std::uint64_t renewals = 0;

    [[nodiscard]] bool is_busy() const { return backlog.brings.has_value(); }
    [[nodiscard]] bool needs_draining() const { return is_busy() || backlog.kept < backlog.first; }
    [[nodiscard]] bool is_whole(const GroupState& state) const {
        return has_copy || state.is_founder;
    }

    void encode(base::Encoder& out) const;
    static Result<Peering> decode(base::Decoder& in);
    bool operator==(const Peering&) const = default;
};

// What a branch tells its peers. All of it is committed.
struct PeerStatus {
    std::uint64_t policy_version = 0;
    std::vector<model::Origin> peers;
    model::VersionVector seen;
    model::VersionVector collected;
    model::RegionStamps closed;  // `seen` covers all that each region's log has up to its stamp.
    bool is_whole = false;
    bool wants_copy = false;  // It is empty, and all its peers wait for it before they collect.
    bool is_current = false;  // Its leader had the lease.
    // If not 0, the branch is sealed in this epoch, and has promised nothing above that stamp.
    std::uint64_t sealed_in = 0;
    Hlc promised = {};

    void encode(base::Encoder& out) const;
    static Result<PeerStatus> decode(base::Decoder& in);
    bool operator==(const PeerStatus&) const = default;
};

// What a leader has heard from its peers. A status *counts* only once this branch has all writes in
// it. Otherwise a peer's increment could be under way while the deletion that hides it is
// collected.
class PeerNews {
public:
    // `asked_at`: the peer has made its status after that time.
    void add(const model::Origin& peer, PeerStatus status, std::optional<MonoTime> asked_at);
    void count(const model::VersionVector& applied);

    [[nodiscard]] bool has_heard_all(const GroupState& state) const;
    // Whether all peers take writes from the same regions, and have passed on those of others.
    [[nodiscard]] bool is_fenced(const GroupState& state) const;
    // Whether the peers can do without this branch.
    [[nodiscard]] bool has_delivered(const GroupState& state,
                                     const model::VersionVector& seen) const;
    // Returns what the peers have promised, if all are sealed and have exactly these writes.
    [[nodiscard]] std::optional<Hlc> sealed_with(const GroupState& state,
                                                 const model::VersionVector& applied) const;
    [[nodiscard]] const model::RegionStamps& closed() const { return closed_; }
    [[nodiscard]] Hlc closed_by_all(const GroupState& state) const;
    // The branch has all that any peer had acknowledged then; nullopt if that is not known.
    [[nodiscard]] std::optional<MonoTime> current_at(const GroupState& state, MonoTime now) const;
    // The same for one peer.
    [[nodiscard]] std::optional<MonoTime> current_at(const model::Origin& peer) const {
        return heard_.contains(peer) ? heard_.at(peer).current_at : std::nullopt;
    }
    // Returns the writes that all branches have, and that each write still to come has seen.
    [[nodiscard]] model::VersionVector settled(const GroupState& state,
                                               const model::VersionVector& applied) const;

private:
    struct Heard {
        std::deque<std::pair<PeerStatus, std::optional<MonoTime>>> waiting;
        PeerStatus counted;
        std::optional<MonoTime> current_at;
    };
    std::map<model::Origin, Heard> heard_;
    model::RegionStamps closed_;
};

// A leader's part of an active branch. Owner: Merger; Proposer for `littered`; Collector from
// `clean_at` on.
struct ActiveLead {
    Peering proposed;  // As it will be when all entries are applied.
    PeerNews news = {};
    model::Origin writer = {};           // The branch's origin, or a stand-in.
    MonoTime compares_until = {};        // Clients wait so long before a stand-in is used.
    MonoTime refuses_stamps_until = {};  // A peer's write was stamped in the future.
    commands::EscrowState escrow = {};
    std::uint64_t backlog_attempt = 0;   // Whose pieces are arriving,
    MonoTime backlog_held_until = {};    // and when another sender may begin.
    model::VersionVector littered = {};  // No later write has left anything to collect.
    // The `seen` and `settled` of the last walk, if that found nothing to collect.
    std::optional<std::pair<model::VersionVector, model::VersionVector>> clean_at = {};
    std::uint64_t held_bytes = 0;    // Dead cells that are not settled yet.
    std::uint64_t crowded_keys = 0;  // They have many siblings.
    // The policy version and pause for which all counters were put into `escrow`.
    std::optional<std::pair<std::uint64_t, bool>> counters_found = {};
    Bytes tended_last = {};

    [[nodiscard]] bool has_stand_in() const { return writer.incarnation >= kFirstStandIn; }
    // Notes the upkeep that a change to the key may need. `seen` includes that change.
    void note_changed(const commands::OpenKey& key, const model::VersionVector& seen);
};

struct Record;
// Checks that the branch may answer that client. `lead` is null at a follower.
Result<void> check_serves(const Record& record, const ActiveLead* lead,
                          const model::Context& context, MonoTime now);

}  // namespace distkv::partition
