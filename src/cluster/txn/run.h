// Step 2: one run of a batch's requests on what is fetched, in one workspace. Nothing here waits.
#pragma once

#include "model/request.h"
#include "partition/state/entry.h"
#include "txn/fetched_keys.h"

namespace distkv::txn {

// What a run has done in one partition.
struct Share {
    partition::Outcome changes;
    partition::WrittenKeys keys;
    Hlc expired_until;  // It has found keys expired up to then.
};

// Continues Replay::digest with more answers.
std::uint64_t digest_of(std::span<const model::OpReply> answers, std::uint64_t before);

class Run {
public:
    struct Start {
        Hlc now;  // Keys expire by this time.
        model::Dot first;
        model::VersionVector seen;
        ByteView notified;
        bool has_journal = false;
        bool is_large = false;
        Duration lag = {};  // See Workspace::set_lag().
        std::uint64_t feature_level = model::kFeatureLevelKnown;

        bool operator==(const Start&) const = default;
    };
    Run(FetchedKeys& fetched, Start start);

    // Runs a request after those before it. The result counts only if nothing is missing
    // afterwards. An error spoils the run.
    Result<model::Reply> add(const model::Request& request);
    // The operations alone. Each draws its random choices from a seed of its own, from this one on.
    Result<model::Reply> add(std::span<const model::Op> ops, std::uint64_t seed);

    // Ends the run, and returns its keys for the caller to free.
    auto release() { return std::exchange(keys_.keys(), {}); }

    [[nodiscard]] commands::Workspace& workspace() { return keys_; }
    [[nodiscard]] std::vector<Bytes> opened();
    [[nodiscard]] bool has_changes() const { return keys_.has_changes(); }
    [[nodiscard]] std::size_t written_bytes() const { return keys_.written_bytes(); }
    // The last stamp of the rows so far.
    [[nodiscard]] model::Dot last() const { return keys_.writer().dot; }

    // Both return shares by the first slot of their partition. split() ends the run.
    using PartitionOf = std::function<SlotId(SlotId)>;
    std::map<SlotId, Share> reads(const PartitionOf& partition_of);
    Result<std::map<SlotId, Share>> split(const PartitionOf& partition_of, SlotId decider);

private:
    Result<void> check_changes(std::span<const storage::EncodedChange> changes);

    FetchedKeys& fetched_;
    commands::Workspace keys_{fetched_};
};

}  // namespace distkv::txn
