// One attempt at a transaction, for a batch of requests with the same first key:
//
//     1. lock      fetch keys from their owners          ┐ again, until a run
//     2. evaluate  run the requests on them (run.h)      ┘ misses nothing
//     3. prepare   each owner logs its intent, or confirms what was read
//     4. decide    the decider logs its changes, the answers and the decision
//     5. finish    the owners apply their intents (finisher.h)
//
// An attempt that changes nothing ends after step 3, which the decider takes too.
#pragma once

#include "coordinator/backoff.h"
#include "model/request.h"
#include "txn/fetched_keys.h"
#include "txn/parts.h"
#include "txn/run.h"
#include "world/scope.h"
#include "world/signal.h"
#include "world/world.h"

namespace distkv::txn {

// A request with this many keys is large: one fetch of them would take milliseconds.
inline constexpr std::size_t kLargeFromKeys = 1000;

// A request, for as long as the driver has it. It outlives the call that brought it, so that a long
// request ends even if its coordinator asks again. The retry then joins it.
struct Member {
    Member(World& world, GroupId group, model::Request asked)
        : decider(group),
          request(std::move(asked)),
          backoff(world.rng()),
          answered(world.scheduler()) {}

    GroupId decider;
    // Its id is its age, and a read gets one too. Its context points to nothing of the caller's.
    model::Request request;
    coordinator::Backoff backoff;
    world::Signal answered;

    std::optional<model::Explanation> how;  // If the client asked for one.
    MonoTime queued_at{};
    bool runs_alone = false;       // A batch with it has failed, and it may be the reason.
    bool is_large = false;         // It runs alone, and in steps (large.cc).
    bool may_return = false;       // Its partition can take it back (LocalReplicas::Drive).
    bool lists_keys = false;       // It goes back, since only its partition can list the keys.
    std::optional<Error> refusal;  // If set, its next attempt only logs this as its answer.
    bool shares_locks = !request.writes();
    WantedKeys known;  // What its last attempt had fetched.

    int callers = 0;
    MonoTime left_at{};  // When the last caller left.
    std::optional<Result<model::Reply>> result;
    bool is_taken = false;  // A caller has the result.
    bool is_kept = false;   // The result waits for a retry, which takes it without waiting.

    // Whether its client has gone. A coordinator that still wants the answer calls again within
    // its longest pause, which is half a second.
    [[nodiscard]] bool is_given_up(MonoTime now) const {
        return callers == 0 && now - left_at > std::chrono::seconds(1);
    }
};

// Why an attempt has failed. Nothing has happened.
struct Failure {
    enum class Kind : std::uint8_t {
        kConflict,  // It has lost a lock.
        kSilence,   // The owner of `slot` does not answer.
        kRefusal,   // A request is at fault: it is too large, or there is no room for it.
        kLocal,     // This node cannot go on with it.
    };
    Kind kind = Kind::kLocal;
    Error error;
    SlotId slot = {};
};

class Attempt {
public:
    struct Options {
        partition::AttemptId id;
        std::vector<Member*> batch;                // Oldest first.
        std::vector<model::SlotRange> partitions;  // Of the keyspace, ascending.
        std::vector<SlotId> silent;                // The first slots of some of them.
        // Takes a member that has left the batch, with the error to answer if it cannot wait.
        std::function<void(Member&, std::optional<Error>)> leave;
    };
    Attempt(const Parts& parts, Counts& counts, Options options);

    // Takes steps 1 to 4, until the decision is appended. After that the attempt cannot be aborted.
    Task<std::optional<Failure>> decide();
    // Afterwards: if the request is large, spawns the tasks that free its keys in steps.
    void free_keys(world::Scope& scope);
    // Waits until the decision is committed, and the standbys have it. Errors are kUnknown.
    Task<Result<void>> await_decision();
    // The last step before the answers, if the keyspace has commit-wait. Errors are kUnknown.
    [[nodiscard]] bool has_commit_wait() const { return has_commit_wait_; }
    Task<Result<void>> await_true_time();

    // Frees the locks here, and returns the calls that tell the other owners.
    std::vector<partition::TxnCall> abort();

    [[nodiscard]] const std::vector<Member*>& batch() const { return options_.batch; }
    // One for each member of the batch.
    [[nodiscard]] std::vector<Result<model::Reply>>& replies() { return replies_; }
    // nullopt: the attempt needed no entry.
    [[nodiscard]] const std::optional<partition::Decision>& decision() const { return decision_; }
    [[nodiscard]] WantedKeys known() const { return fetched_.known(); }

private:
    struct Owner {
        partition::TxnCall call;
        partition::Hold hold = {};
        partition::TxnReply reply = {};
    };

    // large.cc
    class Steps;
    Task<void> evaluate_large();
    Task<void> keep_locks();

    // Steps 1 and 2.
    void prepare_start();
    [[nodiscard]] bool lists_by_pages(const Member& member) const;
    Result<model::Reply> run_member(Member& member);
    Task<void> evaluate();
    Result<void> follow_true_time();
    bool run_batch();
    [[nodiscard]] std::optional<Error> silence_among_missing() const;
    void cut_batch(std::size_t size);
    Task<void> fetch(WantedKeys wanted);
    [[nodiscard]] Hlc latest_here() const;
    Result<void> raise_floor(Hlc floor, Hlc now, std::optional<SlotId> partition);
    Result<void> take(Owner& owner);

    // Steps 3 and 4, and the calls to owners.
    Result<std::map<SlotId, Share>> take_shares(bool with_changes);
    Task<void> confirm(std::map<SlotId, Share> shares);
    Task<void> confirm_refusal();
    Task<void> commit(std::map<SlotId, Share> shares);
    Result<partition::Prepare> prepare_for(Share& share, const Owner& owner);
    void describe(partition::Outcome& changes) const;
    [[nodiscard]] bool needs_entry() const;
    [[nodiscard]] bool needs_room() const;

    [[nodiscard]] SlotId partition_of(SlotId slot) const;
    Owner& owner_at(SlotId partition);
    Task<void> ask_all(std::vector<Owner*> owners, model::StepKind kind);
    Task<void> ask(Owner& owner);
    void fail(Failure failure);
    void fail_here(Error error);
    void explain(MonoTime began, model::Step step);

    const Parts& parts_;
    Counts& counts_;
    Options options_;
    MonoTime began_ = parts_.world.mono_now();
    // These five are those of the oldest request, even if it leaves.
    GroupId group_;
    KeyspaceId keyspace_;
    std::uint64_t policy_version_;
    Hlc age_;
    SlotId decider_;  // The first slot of the decider's partition.
    bool is_large_ = batch().front()->is_large;
    bool is_strong_ = false;
    bool shares_locks_ = true;  // Only if all members do.
    bool has_commit_wait_ = false;

    std::map<SlotId, Owner> owners_;  // All that were asked, the decider too.
    FetchedKeys fetched_;
    std::uint64_t rounds_ = 0;
    Hlc floor_;         // The highest of the owners and the sessions.
    Run::Start start_;  // Its time changes only to reach an expiry, so that runs are alike.
    std::unique_ptr<Run> run_;
    std::optional<std::map<SlotId, Share>> shares_;  // A large run makes them in steps.
    std::vector<Result<model::Reply>> replies_;
    bool has_stalled_ = false;  // The last request that ran has failed, after a long time.

    bool has_prepared_ = false;  // Step 3 has begun.
    Hlc shown_;                  // No write that the replies show is later.

    std::optional<Failure> failure_;  // The first one.
    std::optional<partition::Decision> decision_;
    partition::PendingWrite pending_;  // The decision's entry.
};

}  // namespace distkv::txn
