// The result of trying a request in one step, without waiting.
#pragma once

#include "model/request.h"
#include "partition/state/transactions.h"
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
    Hlc moment;
};
struct AwaitLock {  // A transaction must free this key.
    Bytes key;
    AttemptId holder = {};
    Hlc age = {};  // Of the waiter, if it is a transaction too.
};
struct AwaitClock {};  // This node's clock must be able to give stamps again.
struct Yield {};       // The request only yields, to give other tasks a turn.

// Results that end the request. This one is answered at once.
struct Answered {
    model::Reply reply;
};
struct Scanned {};    // The page is complete.
struct NeedsDriver {  // It must run as a transaction: it has keys of other partitions, or is large.
    bool is_large = false;
};

// When an explained write began each of its steps at the leader, and when it was appended.
struct WriteTimes {
    MonoTime checking;
    MonoTime stamping;
    MonoTime evaluating;
    MonoTime appended;
};

// The write is evaluated and appended. The reply holds once it is applied and acknowledged.
struct PendingWrite {
    model::Reply reply;
    raft::Position at;  // Index 0: it needs no entry.
    std::uint64_t life = 0;
    std::uint64_t epoch = 0;
    bool awaits_true_time = false;  // See commit_wait.h.
    std::optional<WriteTimes> times = {};
};

// The request is answered when the standbys have the writes up to the stamp of the reply, and with
// commit-wait when true time has passed it.
struct HeldBack {
    model::Reply reply;
};

struct TryResult {
    std::variant<NeedsRows, AwaitApplied, AwaitCeiling, AwaitLock, AwaitClock, Yield, Answered,
                 Scanned, NeedsDriver, PendingWrite, HeldBack>
        result;

    [[nodiscard]] bool is_large() const {
        const auto* const needs = std::get_if<NeedsDriver>(&result);
        return needs != nullptr && needs->is_large;
    }
};

// The transactions that one request has waited for.
class LockWaits {
public:
    // Whether a transaction other than this one has made the request wait.
    [[nodiscard]] bool has_met_another(const AttemptId& holder) const {
        return holders_ > 0 && holder != last_;
    }

    // Returns true if the request must run as a transaction. That is also so if it meets a third
    // holder: others may lock its keys in turn for ever, unless it takes locks too.
    bool needs_driver(const TryResult& tried) {
        const auto* const lock = std::get_if<AwaitLock>(&tried.result);
        if (lock != nullptr && lock->holder != last_) {
            last_ = lock->holder;
            ++holders_;
        }
        return holders_ > 2 || std::holds_alternative<NeedsDriver>(tried.result);
    }

    // Call it when the driver has returned the request, because that lists keys.
    void note_listing() {
        *this = {};
        lists_keys_ = true;
    }
    [[nodiscard]] bool lists_keys() const { return lists_keys_; }

private:
    bool lists_keys_ = false;
    AttemptId last_;
    int holders_ = 0;
};

// The most keys that one try asks to bring into memory.
inline constexpr std::size_t kLoadAtOnce = 1000;

}  // namespace distkv::partition
