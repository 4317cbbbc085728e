// Runs commands on the keys of a keyspace as of one moment, on any node. It takes no locks.
//
// Commands may write, into a workspace of this client alone. To commit, the writing commands are
// sent as one request, which runs them again with the same seed and time (model::Replay). It takes
// effect only if the keys are unchanged since the moment, and each reply is the same.
#pragma once

#include "txn/parts.h"
#include "txn/run.h"

namespace distkv::txn {

class Snapshot {
public:
    // The moment is the end of the microsecond of `as_of`.
    Snapshot(const Parts& parts, KeyspaceId keyspace, Hlc as_of);

    // After an error, it must not be used any more.
    Task<Result<model::Reply>> run(std::vector<model::Op> ops, time::Budget budget);

    // Returns the stamp of the commit. `checks_reads`: keys that it only read count too.
    Task<Result<Hlc>> commit(model::Context context, bool checks_reads);

    // After an error: the later moment that a new snapshot must take, if this one would show half
    // of a request. The end of a tick never does.
    [[nodiscard]] std::optional<Hlc> moved_to() const { return moved_to_; }

    // Returns about how much memory it holds.
    [[nodiscard]] std::size_t bytes() const {
        return fetched_.bytes() + written_bytes_ + (run_ ? run_->written_bytes() : 0);
    }

private:
    Task<Result<void>> fetch(time::Budget budget);
    Task<Result<void>> fetch_from(SlotId partition, WantedKeys keys, time::Budget budget);
    [[nodiscard]] Run::Start start_for(const model::Request& next) const;
    Result<void> run_writes_again(const Run::Start& start);
    Result<void> note_writes(model::Request request, const model::Reply& reply);

    const Parts& parts_;
    KeyspaceId keyspace_;
    Hlc as_of_;
    std::optional<Hlc> moved_to_;
    std::vector<model::SlotRange> partitions_;
    FetchedKeys fetched_;
    model::VersionVector seen_;
    std::map<SlotId, model::Origin> origins_;  // Of the partitions that have answered.
    Hlc shown_;                                // No entry that it shows is later.

    model::Request writes_;  // The operations of all commands that write, and their digest.
    std::size_t written_bytes_ = 0;
    Run::Start start_;
    std::optional<Run> run_;  // Has the effects of `writes_`, unless it is empty.
};

}  // namespace distkv::txn
