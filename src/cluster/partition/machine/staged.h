// What machine.cc, branch.cc, cut.cc and listen.cc share.
#pragma once

#include <forward_list>

#include <boost/container/small_vector.hpp>

#include "partition/machine/machine.h"

namespace distkv::partition {

// The effects of a run of entries, collected before any is applied. All of them apply, or none.
struct StoreMachine::Staged {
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

}  // namespace distkv::partition
