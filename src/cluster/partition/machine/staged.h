// Turns committed entries into one batch for the engine, and the changes to the record that go with
// it.
//
// The engine may refuse a batch, and the same entries then come again. So staging changes neither
// the record nor the rows. It must also give the same result on every replica, and so looks only at
// the entries and the record, never at a row or a clock. An entry whose conditions no longer hold
// when its turn comes changes nothing: its proposer could not know what would be committed before
// it.
#pragma once

#include <forward_list>

#include <boost/container/small_vector.hpp>

#include "partition/machine/past.h"

namespace distkv::partition {

// The effects of a run of entries, collected before any is applied. All of them apply, or none.
struct Staged {
    // Most runs are one entry with a few requests, and need no allocation for them.
    template <class T>
    using ForEachRequest = boost::container::small_vector<T, kFewRequests>;

    storage::Batch batch;
    struct Set {
        Hlc at;
        model::SpaceId space;
        raft::Position in;
        std::size_t first_change = 0;  // In `changes`.
        std::size_t end_change = 0;
        std::optional<std::uint64_t> epoch;  // Set at a branch, which may take it back.
        ByteView writer = {};
        bool is_transacted = false;
        bool is_large = false;  // Its cells may be unchecked. The pool forgets its keys.
    };
    ForEachRequest<Set> sets;
    std::vector<storage::EncodedChange> changes;  // They point into entries, or into `received`.
    raft::Position position;                      // Of the entry that is being staged.
    std::forward_list<Followed> received;
    std::vector<std::pair<Hlc, model::Event>> messages;
    struct Done {
        model::ProposalId id;
        std::uint64_t needs_from = 0;
        Hlc at;
        Bytes answer;
        bool is_taken_back = false;
    };
    ForEachRequest<Done> done;
    std::vector<std::pair<Hlc, TxnStep>> steps;
    std::vector<Span> spans;
    model::VersionVector seen;  // As it will be after the run.
    Cuts cuts;                  // As it will be after the run.
    bool takes_back = false;    // What the buffer pool has is outdated.
    std::optional<Reigns> reigns;
    std::vector<Tenures::Start> starts;  // For Tenures::go_on().
    std::optional<Peering> peering;
    model::RegionStamps causes;
    std::optional<GroupState> state;
    std::optional<Record::Cursor> followed;
    std::optional<Record::Copying> copying;
    bool needs_record = false;  // It goes in the same batch, so a crash leaves no unowned rows.
    // The record of a copy. Its answers, retries, transactions and tenures replace ours.
    std::optional<Record> copied;
    KeyCounts counts;     // As they will be after the run.
    bool clears = false;  // What the buffer pool has is outdated, and so are names of the past.
    std::optional<Hlc> past_from;
    bool audits = false;

    [[nodiscard]] std::span<const storage::EncodedChange> changes_of(const Set& set) const {
        return std::span(changes).first(set.end_change).subspan(set.first_change);
    }

    // Adds to the record what the run changes besides rows. Call it once: it moves from this.
    void settle(const multiraft::Mark& after, Record& record);
    void note_past(Past& past) const;

    void note_stamp(const model::EntryHeader& header) {
        if (header.begins_tenure) {
            starts.push_back({seen.newest(), header.hlc});
        }
        if (header.hlc != Hlc{}) {
            seen.raise({header.hlc, header.origin});
        }
        if (!header.causes.empty()) {
            causes.join(header.causes);
        }
    }
};

// Adds the effects of entries to a Staged. `now` is the record as it was before the run.
class Stager {
public:
    Stager(GroupId group, const Record& now, Hlc past_kept_from, LongReplies& long_replies,
           Staged& staged)
        : group_(group),
          now_(now),
          past_kept_from_(past_kept_from),
          long_replies_(long_replies),
          staged_(staged) {}

    Result<void> add(const raft::Entry& entry);

private:
    // The state of the group after the entries that are staged so far.
    [[nodiscard]] const GroupState& latest_state() const {
        return staged_.state ? *staged_.state : now_.state;
    }
    GroupState& edit_state() {
        return staged_.state ? *staged_.state : staged_.state.emplace(now_.state);
    }

    Result<void> read_and_keep(ByteView bytes, Skimmed& into);
    Result<void> stage(Skimmed& one, std::uint64_t index);
    Result<void> stage(std::span<Outcome> outcomes, const Skimmed& one);
    Result<void> stage(Clear clear, const Entry& entry);
    void begin_past_at(Hlc stamp);
    Result<void> stage(const Configure& configure, std::uint64_t index);
    void stage_split(const GroupState& before);
    Result<void> stage(const Recounted& recounted);
    void stage_new_mode(const GroupState& before);
    Result<void> stage(const Joined& joined);
    Result<void> stage(const Followed& followed);
    Result<void> stage_followed(Skimmed& one);
    Result<void> stage(Copied copied);
    Result<void> stage_last(const Copied& copied);
    Result<void> stage(const TakenBack& back, std::uint64_t index);

    GroupId group_;
    GroupRows rows_{group_};
    const Record& now_;
    Hlc past_kept_from_;
    LongReplies& long_replies_;
    Staged& staged_;
};

}  // namespace distkv::partition
