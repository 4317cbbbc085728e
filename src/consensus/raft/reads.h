// Linearizable reads without a log entry (6.4 of the thesis). A read is answered with an index, and
// any replica that has applied that index may serve it. A follower asks its leader for the index.
//
// The index is the leader's commit index. It covers every write that was acknowledged before the
// read began, provided that no later leader existed by then. The leader makes sure of that by its
// lease, or by a round of heartbeats that began after the read and that a majority has answered.
//
// Rounds are numbered over the whole life of a core, so an answer to a round of an earlier term
// never counts. A follower numbers its requests from a random start, so after a restart it does not
// take an old answer for a new one.
#pragma once

#include "raft/replication.h"

namespace distkv::raft {

class Reads {
public:
    Reads(Context& context, PersistentState& state, Replication& replication)
        : context_(context), state_(state), replication_(replication) {}

    // Takes a read of the owner. `leader` may be this replica, another, or kNobody.
    void take(const Read& read, ReplicaId leader);

    // On the leader. All reads that have come since the last round share the next one.
    void take_request(const Message& m, bool leads);
    void ask_followers();
    void confirm();
    void step_down();
    [[nodiscard]] bool waits_for_followers() const { return !reads_.empty(); }

    // On a follower. Returns true if the leader has granted a read that is still waiting.
    bool take_answer(const Message& m);
    void tick();
    [[nodiscard]] MonoTime next_tick() const;
    [[nodiscard]] bool waits_for_leader() const { return !follower_reads_.empty(); }

private:
    struct PendingRead {
        std::uint64_t ticket = 0;   // Set if our own owner asked.
        ReplicaId from;             // The replica that asked.
        std::uint64_t context = 0;  // A follower's id for the read.
        std::uint64_t read_id = 0;  // Confirmed once a quorum answers this round or a later one.
        std::uint64_t index = 0;
    };
    struct FollowerRead {
        std::uint64_t ticket = 0;
        MonoTime gives_up{};
    };

    void begin(PendingRead read, bool may_use_lease);
    void answer_read(const PendingRead& read);
    void refuse_read(const PendingRead& read, std::string why);

    Context& context_;
    PersistentState& state_;
    Replication& replication_;
    std::deque<PendingRead> reads_;
    std::map<std::uint64_t, FollowerRead> follower_reads_;
    std::uint64_t next_context_ = context_.rng.next();
};

}  // namespace distkv::raft
