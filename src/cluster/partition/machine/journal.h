// The journal: the home's entries, kept by stamp at every replica (decision 43).
//
//     name of a row   storage::journal_key()
//     value           8 bytes stamp of the entry before; the entry, byte for byte
//
// So the rows are a chain, and a reader notices any that is missing. Three kinds are special:
//
//  - The finish of a transaction stands a second time under the stamp of its decision, outside the
//    chain. A feed shows it there.
//  - In the same way, the last entry of a backlog stands under the stamp at which that began. So a
//    feed learns where the backlog ends when it enters it (Change::begins_backlog()).
//  - Trimming leaves a *fence*: a row without an entry, which names itself as the one before.
#pragma once

#include "model/journal.h"
#include "partition/machine/past.h"

namespace distkv::partition {

// `bytes` is the encoded entry. Entries without a stamp are left out.
void add_to_journal(GroupId group, Hlc previous, const Entry& entry, ByteView bytes,
                    storage::Batch& batch);
void remove_from_journal(GroupId group, const Entry& entry, storage::Batch& batch);
// Removes the rows up to that stamp.
void fence_journal(GroupId group, Hlc until, storage::Batch& batch);

class JournalTrimmer {
public:
    // Removes the journal up to about that stamp. Returns what must come into memory first, if any.
    Result<std::optional<storage::Range>> trim(storage::Engine& engine, GroupId id,
                                               const Record& now, Hlc until);

private:
    Hlc trimmed_;  // How far it has come since this process has the replica.
};

// Makes the page for a query from the rows after its stamp, in their order.
class JournalWalk {
public:
    // `page.until` is the safe time, and `page.newest` the replica's last write. The query must
    // outlive the walk.
    JournalWalk(const model::JournalQuery& query, model::SlotRange slots, model::JournalPage page);

    // Returns whether it wants another row. Both fail with kNotFound if changes are missing.
    Result<bool> take(ByteView name, ByteView value);
    [[nodiscard]] Result<void> take_end();

    // After a failure: a later walk may begin at this stamp.
    [[nodiscard]] Hlc lacks_until() const { return std::min(lacks_until_, safe_); }

    // Ends the page early, at the last row of the chain. Returns false if that gains nothing.
    [[nodiscard]] bool cut_short();

    [[nodiscard]] model::JournalPage page() &&;

private:
    Result<void> add(const storage::JournalPlace& place, ByteView bytes);
    Result<void> add(Hlc at, model::RegionId home, const Outcome& outcome);

    const model::JournalQuery& query_;
    model::SlotRange slots_;
    model::JournalPage page_;
    Hlc linked_;    // The chain is unbroken up to this stamp.
    Hlc complete_;  // Invariant: all changes up to it are in the page.
    Hlc safe_ = page_.until;
    Hlc lacks_until_ = safe_;
    std::size_t bytes_ = 0;
};

}  // namespace distkv::partition
