// A partition's part in transactions (decision 36): the steps that its leader takes as an owner of
// keys, and as the decider. The driver (module `txn`) says which step comes next.
//
// Only the leader of the home takes part. A step is answered when the standbys have it, and all
// that it rests on; only a fetch and an abort do not wait for them.
//
// An owner keeps what an attempt has read unchanged, first by a lock and then by an intent. The
// lock lives in the leader's memory, and is named by a Hold: the term, the epoch and a number. A
// prepare is accepted only under the Hold of the first fetch, so a lock that was lost and taken
// again does not pass for the first. The holder keeps the written keys until the intent is applied,
// so they are never free in between. Every reason to refuse the changes is checked before the
// intent is logged, because an owner must be able to finish whatever the decider commits.
//
// The decider commits only while the attempt has its locks there, and those last until the decision
// is applied. So if it finds neither locks nor a decision (Inquire), either the attempt can never
// commit, or all its owners have finished. In both cases an intent that is left may be aborted.
// Each step is stamped above the step before it, and waits until the standbys have that one, so
// neither a failover nor a cut keeps a step without its predecessor.
#pragma once

#include "partition/read/reads.h"
#include "partition/txn/messages.h"
#include "partition/write/writes.h"

namespace distkv::partition {

// Step 4. One entry has the decider's changes, the answers, and the decision.
struct Decide {
    struct Answer {
        const model::Request* request;
        model::Reply* reply;  // Gets the stamp of the entry.
    };
    std::vector<Answer> answers;
    Decision decision;  // Gets the stamp of the entry.
    Hlc above;          // The last stamp of the rows, and those of the intents' entries.
    Hlc expired_until;
    bool needs_room = false;
    Outcome changes;
    WrittenKeys keys;
};

class Participant : OnReplicas {
public:
    Participant(LocalReplicas& replicas, StandbyGate& standbys, Reads& reads, Proposer& proposer,
                Writes& writes)
        : OnReplicas(replicas),
          standbys_(standbys),
          reads_(reads),
          proposer_(proposer),
          writes_(writes) {}

    // The call must stay alive and in place until it is answered.
    Task<Result<TxnReply>> serve(GroupId id, const TxnCall& call);

    // ---- For the driver, which runs on the decider's leader. Its attempt counts as running for as
    // long as it has locks here.

    // Reads an element of a key that the attempt has locked in any home that is led here. Returns
    // nullopt if that takes a fetch: the locks are lost, or the disk is needed.
    std::optional<crdt::KeyState> peek(GroupId id, const AttemptId& attempt, const Hold& hold,
                                       model::KeyName name, const ElementName& element);
    // Makes the locks firm, before step 3 begins anywhere. Returns false if they are lost.
    [[nodiscard]] bool hold_firm(GroupId id, const AttemptId& attempt, const Hold& hold);
    // Frees the locks of an attempt that has appended no decision. Now it never will.
    void release(GroupId id, const AttemptId& attempt);

    // Whether the request has an entry here. It may have run outside of a transaction.
    [[nodiscard]] bool has_run(GroupId id, const model::ProposalId& request);

    // Appends the decision. An error means that it was not appended. `call` names the attempt.
    Task<Result<PendingWrite>> decide(GroupId id, const TxnCall& call, const Hold& hold,
                                      Decide& decide);
    // Removes decisions whose owners have all finished, by an entry stamped above `finished_at`.
    Result<void> forget(GroupId id, std::span<const AttemptId> attempts, Hlc finished_at);

    // Frees the locks that have lapsed long ago. Until then, a slow driver may still use them.
    void drop_lapsed(GroupId id);

private:
    // The home, for as long as the caller does not wait.
    struct Home {
        GroupId id;
        LocalReplica here;
        Leading& leading;

        [[nodiscard]] const Record& record() const { return here.machine.now(); }
        // Returns null if the attempt has lost those locks.
        [[nodiscard]] Locks::Holder* holder(const AttemptId& attempt, const Hold& hold) const;
        [[nodiscard]] TryResult await(std::uint64_t index) const {
            return {AwaitApplied{{index, leading.tenure.term}}};
        }
        // The step needs no entry. It is answered when the standbys have the writes up to `at`.
        [[nodiscard]] TryResult rest_on(Hlc at) const {
            return {PendingWrite{
                .reply = {.at = at}, .life = leading.tenure.life, .epoch = leading.tenure.epoch}};
        }
    };
    Result<Home> home_for(GroupId id, const TxnCall& call);
    // Returns the entry that must be applied before the attempt's next step, if there is one.
    static std::optional<TryResult> earlier_entry(const Home& home, const AttemptId& attempt);

    // Each returns Answered or PendingWrite if the reply is complete, else what to wait for.
    // fetch.cc
    Result<TryResult> try_step(const Home& home, const TxnCall& call, const Fetch& fetch,
                               TxnReply& reply);
    Result<TryResult> try_step(const Home& home, const TxnCall& call, const FetchPast& fetch,
                               TxnReply& reply);
    Task<Result<void>> close_past(GroupId id, Hlc as_of);
    std::optional<TryResult> lock_all(const Home& home, Locks::Holder& holder, const Fetch& fetch);
    // participant.cc
    std::optional<MonoTime> turn_for(GroupId id, const TxnCall& call);
    Result<TryResult> try_step(const Home& home, const TxnCall& call, const Prepare& prepare,
                               TxnReply& reply);
    Result<TryResult> try_step(const Home& home, const TxnCall& call, const Finish& finish,
                               TxnReply& reply);
    Result<TryResult> try_step(const Home& home, const TxnCall& call, const Abort& abort,
                               TxnReply& reply);
    Result<TryResult> try_step(const Home& home, const TxnCall& call, const Inquire& inquire,
                               TxnReply& reply);
    Result<TryResult> confirm(const Home& home, const TxnCall& call, const Prepare& prepare);
    Task<Result<void>> free_read_keys(GroupId id, const TxnCall& call, const Hold& hold,
                                      const Decide& decide);
    Result<TryResult> try_decide(const Home& home, const Hold& hold, Decide& decide);
    Result<std::optional<TryResult>> check_room(const Home& home, bool needs_room,
                                                std::size_t record_bytes);
    void note_logged(const Home& home, Locks::Holder& holder, const WrittenKeys& keys,
                     const PendingWrite& pending, std::size_t record_bytes);

    StandbyGate& standbys_;
    Reads& reads_;
    Proposer& proposer_;
    Writes& writes_;
    MonoTime next_turn_{};  // See turn_for().
};

}  // namespace distkv::partition
