// Finds the writes that a branch holds beyond its cutoff. Pure. In an active keyspace, each origin
// has a cutoff and a search of its own.
//
// It reads the branch's log first. Each write there names the stamp of the one before it, so gaps
// are known exactly. For those it reads the store, which knows neither requests nor clients, and
// may have dropped overwritten values and deleted keys.
//
// The rows of a transaction are stamped below their entry, perhaps below the cutoff. So its orphans
// get the stamp of the entry. The store lacks that stamp, and shows only rows stamped within a gap.
#pragma once

#include "crdt/key_state.h"
#include "directory/contents.h"
#include "orphans/orphan.h"
#include "partition/state/entry.h"
#include "storage/version_key.h"

namespace distkv::orphans {

// Whether a failover may have lost an acknowledged write with that stamp.
bool may_have_lost(const std::vector<directory::Failover>& failovers, Hlc at);

class Search {
public:
    Search(const partition::Record& branch, Hlc cutoff, std::vector<directory::Failover> failovers);
    // Finds the writes of the cutoff's origin, up to `newest`.
    Search(partition::GroupState active, model::Dot cutoff, Hlc newest);

    // Takes the intents that the branch has neither finished nor aborted, however old they are.
    Result<void> add_intents(const partition::Transactions& transactions);

    // Takes the entries of the log in their order.
    Result<void> add_entry(ByteView bytes);
    // Returns whether the log has gaps.
    bool end_log();

    // Takes the rows of the store in their order.
    Result<void> add_row(const partition::Copied::Row& row);
    Result<void> add_cell(storage::VersionKey name, ByteView bytes);
    void end_key();

    // Returns what was found since the last call.
    std::vector<Orphan> take();
    [[nodiscard]] std::size_t bytes_found() const { return bytes_; }

private:
    Result<void> add_decoded(const partition::Entry& entry);
    bool reach(const model::EntryHeader& header);
    void add_outcome(const partition::Outcome& outcome, Hlc at, Part part,
                     const partition::AttemptId& transaction);
    [[nodiscard]] bool is_in_gap(Hlc at) const;
    void add_gap(Hlc until);
    void add(Orphan orphan);

    partition::GroupState state_;
    partition::Reigns reigns_;
    std::optional<model::Origin> origin_;
    Hlc cutoff_;
    Hlc newest_;
    std::vector<directory::Failover> failovers_;

    Hlc reached_;
    bool had_peers_ = false;           // By the last configuration in the log.
    std::optional<Hlc> mode_changed_;  // When a change of mode made this branch the home.
    std::map<Hlc, Hlc> gaps_;          // Each gap's last stamp, to the stamp before the gap.
    // Rows that are stamped within a gap, although the log has their entry.
    std::set<std::pair<Hlc, Bytes>> logged_;

    model::KeyName key_;                  // The key whose rows are being read.
    crdt::KeyState present_;              // Its newest cells.
    std::map<Hlc, crdt::Effects> cells_;  // Its cells above the cutoff.

    std::vector<Orphan> found_;
    std::size_t bytes_ = 0;
};

}  // namespace distkv::orphans
