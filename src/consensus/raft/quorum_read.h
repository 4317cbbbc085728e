// A linearizable read that needs no leader. A committed write is in the durable log of a quorum, so
// every quorum has a member that holds it. The reader asks a quorum where their durable logs end.
// Once it has applied up to the highest answer, it has applied the write.
//
// The membership must not change during the read. The result counts only if the reader, having
// applied that far, still has the membership whose quorum it asked. (Had a later one taken effect
// before the read began, its entry would be in the log of a replica that was asked.)
#pragma once

#include "raft/core.h"

namespace distkv::raft {

// What one replica says about itself, for one read.
struct QuorumReadAnswer {
    std::uint64_t durable_last = 0;
    bool repairing = false;  // It may have lost entries, so its answer does not count.
};

QuorumReadAnswer answer_quorum_read(const Core& core);

class QuorumRead {
public:
    // Begins a read under the membership that this replica has in effect.
    explicit QuorumRead(const Core& reader)
        : membership_(reader.membership()), decided_at_(reader.membership_index()) {}

    // The answer must have been given after the read began.
    void take(ReplicaId from, const QuorumReadAnswer& answer);

    // Returns the index that the reader must apply first; nullopt until a quorum has answered.
    [[nodiscard]] std::optional<std::uint64_t> apply_first() const;

    // Call it once the reader has applied that far. If it returns false, the read must start again
    // under the present membership. (The same voters, decided anew, are another membership: other
    // voters may have committed alone in between.)
    [[nodiscard]] bool may_answer(const Core& reader) const {
        return reader.membership_index() == decided_at_;
    }

private:
    Membership membership_;
    std::uint64_t decided_at_;
    std::map<ReplicaId, std::uint64_t> answers_;
};

}  // namespace distkv::raft
