// The lists and counts of keys for one attempt at a large request, in a keyspace of several
// partitions (decision 72).
//
// They come from strong pages, and no range is locked. So a list has each key that exists
// throughout the attempt, and none that is missing throughout, but it is no snapshot. The attempt
// keeps its pages: else each run might find a new key, and no run would be the last. Keys that it
// has locked or written override them.
#pragma once

#include "model/scan.h"
#include "txn/fetched_keys.h"

namespace distkv::txn {

class KeyPages {
public:
    // Both wait for the partitions.
    struct Fetches {
        std::function<Result<model::ScanPage>(model::ScanPlace from, std::uint64_t keys_min)> page;
        std::function<Result<model::KeyCount>()> count;
    };
    KeyPages(const FetchedKeys& locked, Fetches fetches)
        : locked_(locked), fetches_(std::move(fetches)) {}

    // As those of commands::Source, for the run that has this workspace.
    Result<commands::ListedKeys> list(commands::Workspace& run, SlotId from, std::uint64_t count);
    Result<commands::CountedKeys> count(commands::Workspace& run);

    // Returns whether the run's lists agree with all keys that are locked now. They may not if it
    // has locked a key after it has listed.
    bool end_run();

    // Forgets all names, and returns them for the caller to free.
    auto release() { return std::exchange(names_, {}); }

private:
    Result<void> add_locked(commands::Workspace& run);
    Result<void> fetch(commands::Workspace& run, SlotId from, std::uint64_t count);

    const FetchedKeys& locked_;
    Fetches fetches_;
    // A locked key is here even if it is missing, because the run may create it.
    std::map<SlotId, std::map<Bytes, crdt::Type>> names_;
    std::vector<bool> is_fetched_ = std::vector<bool>(model::kSlots);
    std::uint64_t fetched_names_ = 0;
    std::size_t fetched_bytes_ = 0;
    std::optional<model::KeyCount> counted_;
    std::optional<std::size_t> locked_at_first_list_;  // Of the present run.
};

}  // namespace distkv::txn
