// The leader of an active branch takes in what its peers have written.
//
//     a write ── its dependencies are here ──► one entry: cells, index, conflicts, `seen`
//        │ too large
//        ▼
//     pieces ── lie aside until the last ──► backlog ── entry by entry, clients wait ──► `seen`
//        ▲
//     a difference: the cells of a peer's snapshot that this branch lacks
//
// Regions that have merged the same writes show the same values, because merging cells does not
// depend on their order (crdt/doc.h). It remains to deliver each write once, and after its causes.
// A write carries the version vector of what its branch had seen, which includes the previous write
// of its own origin. It is merged only when this branch's `seen` covers that vector, and the same
// entry raises `seen`. So `seen` has no gaps: a write that it covers is here, and is dropped if it
// comes again, by whatever way. A backlog takes many entries, so the branch serves no client until
// the last of them has raised `seen`.
//
// Only the cells of the write's own origin are taken. Each branch derives its indexes and counts
// itself. A merge runs at time zero, at which no key has expired, so its result does not depend on
// when it happens. How the expiries of several regions combine is in crdt/header.h.
//
// Two things could make regions differ for good. The first is a dead cell that is collected while a
// write which it should hide is still on its way. So only *settled* cells are collected (PeerNews),
// and a branch takes nothing more from a peer once it has proposed to drop it. The second is a
// region that starts on an old disk, and gives its origin a second history. So a node writes as a
// stand-in until it has compared its data with all peers (peering.h), and a branch that finds a
// peer ahead of its own origin declares itself outdated, and never serves again.
#pragma once

#include "partition/upkeep/upkeep.h"

namespace distkv::partition {

// A part of the cells that bring a branch from `since` to `until`.
struct BacklogPiece {
    std::uint64_t attempt = 0;
    std::uint64_t number = 0;
    model::VersionVector since;
    model::VersionVector until;
    Bytes cells = {};  // A storage::ChangeSet.
    bool is_last = false;
    model::RegionStamps causes = {};

    bool operator==(const BacklogPiece&) const = default;
};

class Merger : OnReplicas {
public:
    Merger(LocalReplicas& replicas, Recency& recency, Proposer& proposer, Writes& writes,
           Upkeep& upkeep)
        : OnReplicas(replicas),
          recency_(recency),
          proposer_(proposer),
          writes_(writes),
          upkeep_(upkeep) {}

    // Fails while the branch is busy: its `seen` does not say what it has agreed to take.
    Result<PeerStatus> status(GroupId id);
    Result<void> hear(GroupId id, const model::Origin& peer, const PeerStatus& status,
                      std::optional<MonoTime> asked_at);
    // Whether the branch is paused, and dropping it would lose no writes and no rights.
    bool is_drained(GroupId id);
    // Stops the branch for good. A deposed leader may wrongly find a peer ahead of it, but it
    // cannot commit the entry that says so.
    void declare_outdated(GroupId id);

    // Merges entries of a peer's log, and waits until that is committed. kOrphaned: the peer is
    // outdated.
    Task<Result<void>> merge(GroupId id, model::Origin peer, std::vector<Bytes> entries);

    using SendPiece = std::function<Task<Result<void>>(BacklogPiece)>;
    // Sends what the applied state has beyond `since`.
    Task<Result<void>> send_difference(GroupId id, model::VersionVector since, SendPiece send);
    Task<Result<void>> lay_aside(GroupId id, model::Origin peer, BacklogPiece piece);
    // Merges the backlog if it is complete, and removes the pieces that were given up.
    Task<Result<void>> drain(GroupId id);

    struct Counts {
        std::uint64_t writes = 0;
        std::uint64_t backlogs = 0;
        std::uint64_t from_the_future = 0;  // Refusals of stamps that are too far ahead.
    };
    [[nodiscard]] const Counts& counts() const { return counts_; }

private:
    struct Write {
        model::Dot dot;
        model::VersionVector dependencies;
        model::RegionStamps causes;
        storage::ChangeSet cells = {};
        std::vector<model::Event> messages = {};
        model::Client client = {};
    };
    static Result<Write> decode_write(ByteView bytes, const GroupState& state);

    Result<Leading*> lead_for(GroupId id, const model::Origin& peer);
    Result<Leading*> lead_to_merge(GroupId id, const model::Origin& peer);
    Result<void> check_stamp(Leading& leading, Hlc stamp);
    Result<bool> is_next(Leading& leading, const model::Origin& peer, const Write& write);
    Result<TryResult> try_merge(GroupId id, const Write& write, std::vector<Bytes>& unswept);
    Task<Result<void>> merge_one(GroupId id, model::Origin peer, Write write);
    Task<Result<void>> lay_aside(GroupId id, model::Origin peer, Write write);
    Task<Result<void>> await_commit(GroupId id);

    Recency& recency_;
    Proposer& proposer_;
    Writes& writes_;
    Upkeep& upkeep_;
    Counts counts_;
};

}  // namespace distkv::partition
