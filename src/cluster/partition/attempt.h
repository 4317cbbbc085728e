// The result of trying a request in one step, without waiting.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "model/request.h"
#include "raft/entry.h"
#include "storage/engine.h"

namespace distkv::partition {

// Results that say what must happen before the request is tried again:
struct NeedsRows {  // These rows must be brought into memory.
    std::vector<storage::Range> rows;
    bool is_for_all = false;  // Eviction needs the rows, so all writers of the group ask for them.
};
struct AwaitApplied {  // This entry of the current term must be applied.
    raft::Position at;
};
struct AwaitCeiling {  // The ceiling must reach this, so no later leader reads or stamps below it.
    time::Hlc moment;
};
struct AwaitClock {};  // This node's clock must be able to give stamps again.
struct Yield {};       // The request only yields, to give other tasks a turn.

// Results that end the request. This one is answered at once.
struct Answered {
    model::Reply reply;
};
struct Scanned {};  // The page is complete.

// The write is evaluated and appended. The reply holds once Writes::await_write() has succeeded.
struct PendingWrite {
    model::Reply reply;
    raft::Position at;  // Index 0: it needs no entry.
    std::uint64_t life = 0;
    std::uint64_t epoch = 0;
};

// The request is answered when the standbys have the writes up to the stamp of the reply.
struct HeldBack {
    model::Reply reply;
};

struct Attempt {
    std::variant<NeedsRows, AwaitApplied, AwaitCeiling, AwaitClock, Yield, Answered, Scanned,
                 PendingWrite, HeldBack>
        result;
};

// Attempts per request, with a wait between two. If more are needed, something is wrong with the
// store or the network, and the client may retry.
inline constexpr int kAttemptsMax = 1000;

// The most keys that one attempt asks to bring into memory.
inline constexpr std::size_t kLoadAtOnce = 1000;

// Adds an answer to the reply. Returns kInvalid if the answers, `bytes` so far, exceed what a reply
// holds: thousands of reads may each ask for the same large value.
base::Result<void> add_answer(model::OpReply answer, std::size_t& bytes, model::Reply& reply);

}  // namespace distkv::partition
