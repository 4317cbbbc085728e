// The replicated state of two-phase commit at one partition (decision 36): the intents that it has
// prepared as an owner, and the decisions that it has made as a decider. Both normally last for a
// few round trips. They are part of the record, so copies and snapshots have them.
//
// An entry changes them by *steps*. Each step carries all that it adds or removes, so a cut can
// take it back.
//
//     step              at          adds or removes
//     prepare           an owner    adds an intent
//     decide            the decider adds a decision; the entry has the decider's changes
//     finish            an owner    removes the intent; the entry has its changes
//     abort             an owner    removes the intent
//     forget            the decider removes the decision
#pragma once

#include "model/entry_header.h"
#include "model/key_name.h"

namespace distkv::partition {

// Names one attempt at a transaction: the driver, and a stamp of its clock.
using AttemptId = model::ProposalId;

// The limit of one intent, and of all intents and decisions of a partition. The record must fit in
// one entry of a copy, together with the remembered answers.
inline constexpr std::size_t kIntentBytesMax = std::size_t{8} << 20;
inline constexpr std::size_t kTransactionsBytesMax = std::size_t{10} << 20;

// The keys that a transaction writes in one partition, and what their leader must know of them.
struct WrittenKeys {
    struct Key {
        Bytes name;
        bool is_gone = false;  // It does not exist afterwards.

        bool operator==(const Key&) const = default;
    };
    std::vector<Key> all;
    std::uint64_t reap_at_ms = UINT64_MAX;  // The first of them needs the reaper then.

    bool operator==(const WrittenKeys&) const = default;
};

// An owner's promise to apply these changes if the decider says so. It keeps their keys locked.
struct Intent {
    AttemptId attempt;
    model::ProposalId request;  // The one that the changes name.
    SlotId decider;
    Hlc first;        // The rows carry stamps from this one, the commit stamp,
    model::Dot last;  // up to this one. Invariant: first <= last.hlc < at.
    Hlc at;           // The stamp of the entry that prepared it.
    WrittenKeys keys;
    Bytes changes;  // An Outcome (entry.h). Empty in a finish, whose entry has it.

    [[nodiscard]] Bytes first_key() const { return keys.all.empty() ? "" : keys.all[0].name; }
    [[nodiscard]] Intent without_changes() const {
        return {attempt, request, decider, first, last, at, keys, {}};
    }
    [[nodiscard]] std::size_t bytes() const;
    void encode(base::Encoder& out) const;
    static Result<Intent> decode(base::Decoder& in);
    bool operator==(const Intent&) const = default;
};

// The attempt has committed. The decision stays until every owner has finished.
struct Decision {
    AttemptId attempt;
    Hlc at;                      // The stamp of its entry.
    std::vector<SlotId> owners;  // Those with an intent. If none, it is not kept.
    bool is_strong = false;      // Each step waits for a second region.

    [[nodiscard]] std::size_t bytes() const;
    bool operator==(const Decision&) const = default;
};

struct TxnStep {
    bool removes = false;
    std::variant<Intent, Decision> what;

    // Whether the changes of its entry are those of a transaction: it decides or finishes.
    [[nodiscard]] bool commits() const;
    void encode(base::Encoder& out) const;
    static Result<TxnStep> decode(base::Decoder& in);
    bool operator==(const TxnStep&) const = default;
};

class Transactions {
public:
    [[nodiscard]] const std::map<AttemptId, Intent>& intents() const { return intents_; }
    [[nodiscard]] const std::map<AttemptId, Decision>& decisions() const { return decisions_; }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

    // Both return null if there is none.
    [[nodiscard]] const Intent* intent_of(const AttemptId& attempt) const;
    [[nodiscard]] const Intent* intent_on(ByteView key) const {
        return by_key_.empty() ? nullptr : find_on(key);
    }

    // No entry that commits a transaction has a later stamp.
    [[nodiscard]] Hlc last_commit() const { return last_commit_; }

    // Applies a step of the entry with that stamp.
    void apply(const TxnStep& step, Hlc at);

    void encode(base::Encoder& out) const;
    static Result<Transactions> decode(base::Decoder& in);
    bool operator==(const Transactions&) const = default;

private:
    [[nodiscard]] const Intent* find_on(ByteView key) const;
    // Returns the steps that would make this state. It is written as those.
    [[nodiscard]] std::vector<TxnStep> steps() const;
    void add(const Intent& intent);
    void add(const Decision& decision);
    void remove(const Intent& intent);
    void remove(const Decision& decision);

    std::map<AttemptId, Intent> intents_;
    std::map<AttemptId, Decision> decisions_;
    Hlc last_commit_;
    // These two follow from the intents and decisions.
    std::map<Bytes, AttemptId, std::less<>> by_key_;
    std::size_t bytes_ = 0;
};

}  // namespace distkv::partition
