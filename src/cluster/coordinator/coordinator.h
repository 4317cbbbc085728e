// Brings the requests of this node's clients to the nodes that lead their partitions, and back.
//
// A request keeps its id over all attempts, so it takes effect once. It is retried, on any node,
// until its budget is spent. If its outcome is still unknown then, the answer is kUnknown. All
// functions here only split their work, and wait for its parts. retrying_call.h shows the way of
// each.
#pragma once

#include "coordinator/backoff.h"
#include "coordinator/border.h"
#include "coordinator/outstanding.h"
#include "coordinator/polls.h"
#include "coordinator/question.h"
#include "coordinator/reactor_channels.h"
#include "coordinator/sessions.h"
#include "time/budget.h"

namespace distkv::coordinator {

class Coordinator {
public:
    using Parts = CoordinatorParts;
    explicit Coordinator(Parts parts);

    // Runs the operations atomically. The partition of the first key gets them (Request::slot()),
    // and makes a transaction of them if it must. kUnknown: it may have happened. kRetry: it has
    // not, and the budget is spent. kNotFound: there is no such keyspace. A write that has an id
    // already keeps it; any node may repeat such a write.
    // A request whose session must hear of a loss first gets model::lost_in_failover().
    Task<Result<model::Reply>> execute(model::Request request);

    // The fast path of most GETs (partition::Reads::get_now).
    std::optional<model::ValueView> get_now(const model::Context& context, SlotId slot,
                                            ByteView key);

    // Runs independent operations: one request per partition, in their order, all partitions at
    // once. The level applies to read-only requests. `ops` must stay valid until the task ends.
    // If an operation may touch keys beside its own, all go in one request, to keep their order.
    // In a pipeline, some operations may be left for another round (model::Done::is_left). That
    // keeps the order of its writes (execute_each.cc).
    // At a level with snapshots, operations that all read are as of one moment.
    Task<std::vector<Result<model::Done>>> execute_each(model::Context context,
                                                        std::span<const model::Op> ops);

    // The versions that a key has had, up to that stamp (0: up to now), newest first.
    Task<Result<model::PastPage>> versions(const model::Context& context, Bytes key, Hlc until,
                                           std::uint64_t versions_max);

    // Asks the branch in this node's region for events, and the home if that one lags or fails.
    Task<Result<model::EventPage>> listen(model::EventQuery query);

    // Asks the nearest branch, and the home if that one lags, fails or lacks the changes.
    Task<Result<model::JournalPage>> read_journal(model::JournalQuery query);
    // Returns the region that serves an active keyspace to this node's clients, or else 0.
    [[nodiscard]] model::RegionId active_region(KeyspaceId keyspace) const;

    // The next four obey the level of the context, and ask partitions side by side.
    //
    // Returns a page of the keyspace's keys, in the order of their slots. `next` says where the
    // scan continues, and is nullopt at the end. kInvalid: no scan ever reaches `from`.
    Task<Result<model::ScanPage>> scan(model::Context context, model::ScanPlace from,
                                       std::uint64_t keys_min,
                                       std::optional<model::Hidden> hidden = {},
                                       bool is_for_copy = false);
    Task<Result<model::ScanPage>> scan(model::Scan scan);
    // Returns the keys from that slot on, and after the last slot from the first. No `next`.
    Task<Result<model::ScanPage>> scan_around(model::Context context, SlotId from,
                                              std::uint64_t keys_min);
    // Gives `take` every key, perhaps twice, until it fails. Returns the latest ScanPage::at.
    using TakeKey = std::function<Result<void>(Bytes key)>;
    Task<Result<Hlc>> walk_keys(model::Context context, TakeKey take);
    Task<Result<model::KeyCount>> count_keys(model::Context context);
    // Counts the keys of one group, which may be a following branch. Asks its leader only once.
    Task<Result<std::uint64_t>> count_keys_of(GroupId group, time::Budget budget);

    // Deletes every key that exists when it begins, and returns when all are gone. It works by
    // partition, so others may see a part of it. After an error, some keys may remain.
    Task<Result<Hlc>> clear(model::Context context);

    // Takes a step of a transaction at the leader of the slot's home. It retries as execute() does.
    Task<Result<partition::TxnReply>> ask_partition(partition::TxnCall call, time::Budget budget);
    // Returns the slot's home, if this node leads it.
    [[nodiscard]] std::optional<GroupId> led_here(KeyspaceId keyspace, SlotId slot) const;
    // Returns the slots of each partition, ascending.
    [[nodiscard]] Result<std::vector<model::SlotRange>> partitions_of(KeyspaceId keyspace) const;

    // Returns the slots of the partition that has this one. A replica answers only if it has the
    // slots that a call was routed by. So if these are the same before a call and after it, the
    // answer is about all of them. Otherwise the partition has split, and it may be about a half.
    [[nodiscard]] Result<model::SlotRange> slots_at(KeyspaceId keyspace, SlotId slot) const;

    // Returns the id of a request that this reactor names by a new stamp of its clock.
    [[nodiscard]] model::ProposalId id_of(Hlc stamp) const;

    // What failovers may have lost, as this node knows it. Valid until the caller waits.
    const model::Losses& losses() { return sessions_.losses(); }
    Result<void> check_knows_losses(const model::Request& request) {
        return sessions_.check_knows_losses(request);
    }

    [[nodiscard]] const CoordinatorCounts& counts() const { return counts_; }
    [[nodiscard]] const Polls& polls() const { return polls_; }
    [[nodiscard]] ReactorChannels& channels() { return channels_; }
    [[nodiscard]] Heat& heat() { return heat_; }
    [[nodiscard]] Border& border() { return border_; }

private:
    struct Split;
    friend class RetryingCall;
    friend class RetryingCalls;

    Task<Result<Bytes>> serve(peer::Call& call, Bytes question);

    // Refuses a request that can never succeed, and raises its level to what it needs.
    Result<void> prepare(model::Request& request, SlotId slot, bool writes, MonoTime now);
    // Waits for a single call: to the partition of a slot, or with one attempt at a node.
    struct OnceAt {
        NodeId node;
        GroupId group;
    };
    using Destination = std::variant<SlotId, OnceAt>;
    Task<Result<Answered>> ask(Destination to, Asked asked, time::Budget budget);
    void add_heat(KeyspaceId keyspace, const model::Op& op);
    [[nodiscard]] bool has_strong_script(const model::Context& context,
                                         std::span<const model::Op> ops) const;

    // keys.cc
    struct Stretch {  // The rest of a partition, as it was listed.
        model::ScanPlace from;
        SlotId until;
    };
    Task<Result<void>> remove_all(model::Context context, model::SlotRange slots, Hlc& last);
    Task<Result<void>> clear_partition(model::Context context, model::SlotRange& left, Hlc& last);
    Task<Result<model::ScanPage>> scan_until(model::Scan scan, SlotId until);
    Task<Result<model::ScanPage>> scan_side_by_side(model::Scan first, std::vector<Stretch> parts);
    Task<Result<void>> in_each_partition(
        KeyspaceId keyspace, const std::function<Task<Result<void>>(model::SlotRange)>& act);

    Parts parts_;
    AllSeries outstanding_;
    RetryBudget retries_;
    CoordinatorCounts counts_;
    Heat heat_{parts_.world.rng().fork("heat")};
    Router router_{parts_, heat_, counts_};
    Sessions sessions_{parts_};
    Polls polls_;
    ReactorChannels channels_{parts_.world, parts_.partitions,
                              [this](GroupId group) { return router_.leader_of(group); }};
    Border border_{parts_.world.node(), parts_.calls, parts_.directory};
};

}  // namespace distkv::coordinator
