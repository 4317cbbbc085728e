// What machine.cc, branch.cc, cut.cc and listen.cc share.
#pragma once

#include <optional>
#include <vector>

#include "partition/machine.h"

namespace distkv::partition {

// What a run of entries comes to, before any of it has happened: all of it happens, or nothing.
struct StoreMachine::Staged {
    storage::Batch batch;
    struct Set {
        time::Hlc at;
        bool keeps_the_past = false;
        storage::ChangeSet changes;
        std::optional<std::uint64_t> epoch;  // At a branch, which may take it back.
        base::Bytes writer = {};
    };
    std::vector<Set> sets;
    std::vector<std::pair<time::Hlc, model::Event>> messages;
    struct Done {
        model::ProposalId id;
        std::uint64_t needs_from = 0;
        time::Hlc at;
        base::Bytes answer;
        bool is_taken_back = false;
    };
    std::vector<Done> done;
    model::VersionVector seen;  // Afterwards.
    Cuts cuts;                  // Afterwards.
    bool takes_back = false;    // What the memory tier has is outdated.
    std::optional<Reigns> reigns;
    std::optional<GroupState> state;
    std::optional<Record::Cursor> followed;
    std::optional<Record::Copying> copying;
    bool needs_record = false;  // In the same batch, so that a crash leaves no rows of nobody.
    std::optional<Remembered> remembered;  // Of a copy, in the place of what was there.
    std::optional<Retries> retries;        // The same.
    KeyCounts counts;                      // Afterwards.
    bool clears = false;  // What the memory tier has is outdated, and so are names of the past.
    std::optional<time::Hlc> past_from;
    bool audits = false;
};

}  // namespace distkv::partition
