// Brings the requests of this node's clients to the nodes that lead their partitions, and back.
//
// A request keeps its id over all attempts, so it takes effect once. It is retried, on any node,
// until its budget is spent. If its outcome is still unknown then, the answer is kUnknown. All
// functions here only split their work, and wait for its parts. retrying_call.h shows the way of each.
#pragma once

#include "clock/durable_clock.h"
#include "coordinator/backoff.h"
#include "coordinator/border.h"
#include "coordinator/heat.h"
#include "coordinator/outstanding.h"
#include "coordinator/polls.h"
#include "coordinator/question.h"
#include "coordinator/reactor_channels.h"
#include "directory/state.h"
#include "model/session_token.h"
#include "partition/partitions.h"
#include "peer/calls.h"
#include "time/budget.h"

namespace distkv::coordinator {

struct CoordinatorCounts {
    std::uint64_t requests = 0;
    std::uint64_t local = 0;  // Answered by a replica here, at the first attempt.
    std::uint64_t retries = 0;
    std::uint64_t unknown = 0;
    std::uint64_t downgrades = 0;     // Reads that went on at the eventual level.
    std::uint64_t second_rounds = 0;  // Snapshots that had to read a partition again.
    std::uint64_t spread = 0;         // Reads of hot partitions that were sent to any replica.
};

class Coordinator {
public:
    // `directory` returns this node's current copy of the directory.
    struct Parts {
        World& world;
        peer::Calls& calls;
        multiraft::Host& host;
        partition::Partitions& partitions;
        clock::DurableClock& clock;
        std::function<const directory::State&()> directory;
        // Scales the distances between regions. Below 1 on a planet in one process.
        double distance_share = 1;
        // Whether a full disk keeps `directory` out of date, so that retries may never find a home.
        std::function<bool()> is_left_behind = [] { return false; };
    };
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
    // keeps the order of its writes (stages.h).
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

    // What failovers may have lost, as this node knows it. Valid until the caller waits.
    const model::Losses& losses();

    [[nodiscard]] const CoordinatorCounts& counts() const { return counts_; }
    [[nodiscard]] const Polls& polls() const { return polls_; }
    [[nodiscard]] ReactorChannels& channels() { return channels_; }
    [[nodiscard]] Heat& heat() { return heat_; }
    [[nodiscard]] Border& border() { return border_; }

private:
    struct Route {
        GroupId group;
        std::uint64_t policy_version = 0;
        std::uint64_t epoch = 0;  // 0 if the keyspace has no regions.
        bool is_closed = false;
        model::Mode mode = model::Mode::kPrimary;  // As in directory::Branch.
        model::RegionId region = {};               // That of the branch, if it has peers.

        [[nodiscard]] const model::ModeRules& rules() const { return rules_of(mode); }

        // Returns Request::epoch. A new session has lost nothing, and eventual promises nothing.
        [[nodiscard]] std::uint64_t epoch_for(const model::Context& context) const {
            return context.seen == Hlc{} || consistency::need_of(context).takes_anything() ? 0
                                                                                           : epoch;
        }
    };
    struct Split;
    friend class RetryingCall;
    friend class RetryingCalls;

    // coordinator.cc
    Task<Result<Bytes>> serve(peer::Call& call, Bytes question);
    [[nodiscard]] NodeId leader_of(GroupId group) const;

    // route.cc
    [[nodiscard]] Result<Route> route(KeyspaceId keyspace, SlotId slot) const;
    // Routes to the branch that takes this client's writes.
    [[nodiscard]] Result<Route> route_write(const model::Context& context, SlotId slot) const;
    [[nodiscard]] Result<Route> route_active(const model::Context& context, SlotId slot,
                                             Route first) const;
    [[nodiscard]] model::RegionId region_of(const model::Context& context) const;
    // Routes to the home or nearby, as the read's level demands.
    [[nodiscard]] Result<Route> route_read(const model::Context& context, SlotId slot) const;
    // Routes to the branch in the client's region, or in this node's if the client's is unknown. If
    // that region has no branch, routes to the nearest one.
    [[nodiscard]] Route nearby(const model::Context& context, SlotId slot, Route home) const;
    // Returns nullopt if no branch is in reach, or the partition has only one.
    [[nodiscard]] std::optional<GroupId> nearest_branch(GroupId home,
                                                        const std::set<GroupId>& but = {}) const;
    // Whether the request names a key outside of the partition of that slot.
    [[nodiscard]] bool spans_partitions(const model::Request& request, SlotId slot) const;
    [[nodiscard]] NodeId likely_leader(GroupId group);
    // Picks a voter for a read that needs no leader: this node, or else one in its region, or any.
    [[nodiscard]] NodeId any_voter(GroupId group) const;
    // Picks the node for attempt number `n`.
    [[nodiscard]] NodeId node_for(const consistency::Need& need, GroupId group, int n);
    // Returns the other reactor of this node that has a voter of the group.
    [[nodiscard]] std::optional<base::ReactorId> sibling_with(GroupId group) const;
    [[nodiscard]] bool is_in_this_region(NodeId node) const;
    // Returns the node to ask before the leader, if any.
    [[nodiscard]] std::optional<NodeId> follower_for(const consistency::Need& need, GroupId group);
    [[nodiscard]] bool is_out_of_reach(NodeId node) const;
    [[nodiscard]] bool is_out_of_reach(GroupId group) const;
    // Whether this node has a replica of the group, and most of the others are silent.
    [[nodiscard]] bool is_in_a_minority(GroupId group) const;
    // Records the answer's level, age and node in the request's certificate, if it has one.
    void certify(const model::Request& request, GroupId group, NodeId node,
                 const model::Reply& reply);
    void redirect_guess(GroupId group, NodeId tried, NodeId leader);
    void forget_guess(GroupId group, NodeId tried);

    // sessions.cc
    // Checks the session before an attempt. Returns the last loss that it was checked against.
    Result<std::uint64_t> admit(const model::Context& context);
    // Adds the answer of that attempt to the session. Call add_region() first: the region may have
    // been dropped since the attempt was admitted.
    void add_answer(const model::Context& context, std::uint64_t admitted, Hlc at, bool writes);
    static void add_snapshot(const model::Context& context, const model::Reply& reply);
    // For active keyspaces: what the branch must have of other regions, and what it has shown.
    static model::RegionStamps seen_elsewhere(const model::Context& context, const Route& where);
    void add_region(const model::Context& context, const Route& where, Hlc at,
                    const model::RegionStamps& vector = {}) const;
    // Does nothing unless the branch has peers.
    void prepare_for_active(model::Context& context, const Route& where) const;

    // attempt.cc
    [[nodiscard]] Duration timeout_for(GroupId group) const;

    // execute.cc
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
    [[nodiscard]] model::ProposalId id_of(Hlc stamp) const;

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
    std::map<GroupId, NodeId> guesses_;
    AllSeries outstanding_;
    RetryBudget retries_;
    model::Losses losses_;
    std::uint64_t losses_revision_ = 0;  // The directory's revision that `losses_` reflects.
    CoordinatorCounts counts_;
    Heat heat_{parts_.world.rng().fork("heat")};
    Polls polls_;
    ReactorChannels channels_{parts_.world, parts_.partitions,
                              [this](GroupId group) { return leader_of(group); }};
    Border border_{parts_.world.node(), parts_.calls, parts_.directory};
};

}  // namespace distkv::coordinator
