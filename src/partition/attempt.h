// What came of trying a request in one step, without waiting. Private to the module.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <variant>

#include "model/request.h"
#include "partition/partitions.h"

namespace distkv::partition {

// What must happen before it is tried again:
struct BringIn {  // this is brought into memory,
    std::vector<storage::Range> rows;
    bool is_for_all = false;  // It is what eviction needs, and all writers of the group ask for it.
};
struct AwaitApplied {  // this entry, of the present term, is applied,
    raft::Position at;
};
struct AwaitCeiling {  // no later leader lives by an earlier time, or stamps there,
    time::Hlc moment;
};
struct AwaitClock {};  // this node's clock may go on.
struct GoOn {};        // Nothing: others have had a turn.

// Or it is done: at once,
struct Answered {
    model::Reply reply;
};
struct Scanned {};  // The page is complete.
// or when the entry is applied.
struct Appended {
    raft::Position at;
    model::Reply reply;
};

// or when the standbys have the writes up to the stamp of the reply.
struct HeldBack {
    model::Reply reply;
};

struct Partitions::Attempt {
    std::variant<BringIn, AwaitApplied, AwaitCeiling, AwaitClock, GoOn, Answered, Scanned, Appended,
                 HeldBack>
        came_to;
};

// Requests on the way from one wait to the next; beyond it something is wrong with the store or the
// network, and whoever asks may ask again.
inline constexpr int kAttemptsMax = 1000;

// Keys that an attempt asks to be brought in before it is tried again.
inline constexpr std::size_t kBringAtOnce = 1000;

// kInvalid when the answers, `bytes` so far, come to more than a reply holds: thousands of reads
// may each ask for the same large value.
base::Result<void> add_answer(model::OpReply answer, std::size_t& bytes, model::Reply& reply);

}  // namespace distkv::partition
