// Makes this replica's log match its leader's, by appends or by a snapshot (Raft 5.3).
//
// The end of a follower's log may come from an earlier leader, and differ from the log of the
// present one. So the follower tracks how far its log is *verified* to match in this term, and two
// rules follow from that. An acknowledgement covers what the append covered and no more, or the
// leader would count an entry that this replica does not have. And the follower commits no further
// than what is verified, or it would apply an entry that the leader is about to replace.
//
// The caller has checked that each message comes from the leader of the present term.
#pragma once

#include "raft/guard.h"

namespace distkv::raft {

class Follower {
public:
    Follower(Context& context, PersistentState& state, const Guard& guard)
        : context_(context), state_(state), guard_(guard) {}

    void begin_term() { verified_ = guard_.presumed_match(); }
    [[nodiscard]] std::uint64_t verified() const { return verified_; }

    // Both return false if the guard finds that the leader lacks what is committed here.
    [[nodiscard]] bool take_append(Message& m);
    [[nodiscard]] bool take_snapshot(const OfferSnapshot& offer);
    // `lease` is what the answer promises.
    void take_heartbeat(const Message& m, Duration lease);
    // Falls asleep if nothing is left to do. Otherwise it wakes the leader.
    void take_sleep(const Message& m, bool has_reads);
    [[nodiscard]] Hlc slept_ceiling() const { return slept_ceiling_; }

    // Ends a repair once the lost entries are durable again.
    void check_repaired();

private:
    void commit_to(std::uint64_t index);
    void acknowledge(ReplicaId leader, std::uint64_t matched);
    void reject_append(const Message& m);

    Context& context_;
    PersistentState& state_;
    const Guard& guard_;
    std::uint64_t verified_ = 0;  // Up to here the log matches that of this term's leader.
    Hlc slept_ceiling_;
};

}  // namespace distkv::raft
