// Reads that ask a majority themselves, and so need no leader (raft/quorum_read.h).
#pragma once

#include "multiraft/frame.h"
#include "multiraft/fwd.h"
#include "world/world.h"

namespace distkv::multiraft {

class QuorumReads {
public:
    QuorumReads(Context& host, Loop& loop, Sleep& sleep);

    // Returns the index that it needed. kRetry: the membership has changed meanwhile, or that index
    // is not applied in time. It may be the end of a log that no leader will ever commit.
    Task<Result<std::uint64_t>> read(Group& group);

    void take(world::Address from, QuorumAsk& item);
    void take(world::Address from, QuorumAnswer& item);

private:
    struct Round {
        std::uint64_t number;
        raft::QuorumRead read;
        world::Signal answered;
    };

    Task<Result<void>> ask(Group& group, Round& round);

    Context& host_;
    Loop& loop_;
    Sleep& sleep_;
    // It starts at random, so that an answer from before a restart matches no new question.
    std::uint64_t last_number_;
    std::map<std::uint64_t, Round*> rounds_;
};

}  // namespace distkv::multiraft
