// Brings a request to the node that leads its partition, and back: on behalf of the clients of this
// node.
//
// A request keeps its name over all attempts, so that it takes effect once. It is tried again, here
// and there, until its budget is spent; what is not known then is reported as not known.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <vector>

#include "clock/durable_clock.h"
#include "coordinator/patience.h"
#include "coordinator/shard_call.h"
#include "directory/state.h"
#include "partition/partitions.h"
#include "peer/calls.h"
#include "time/budget.h"

namespace distkv::coordinator {

// Of the kInvalid that refuses keys of several partitions.
inline constexpr std::string_view kKeysApart =
    "the keys of one request must be in one partition: give them the same {hash tag}";

struct CoordinatorCounts {
    std::uint64_t requests = 0;
    std::uint64_t local = 0;  // Answered by a replica here, at the first attempt.
    std::uint64_t retries = 0;
    std::uint64_t unknown = 0;
};

class Coordinator {
public:
    // What there is to work with. The directory is this node's own copy, as it is when asked.
    struct Parts {
        world::World& world;
        peer::Calls& calls;
        shard::Host& host;
        partition::Partitions& partitions;
        clock::DurableClock& clock;
        std::function<const directory::State&()> directory;
        // Regions are this share of their distance apart. Below 1 on a planet in one process.
        double distance_share = 1;
    };
    explicit Coordinator(Parts parts);

    // All keys must be in one partition (kInvalid), and what is asked happens there as a whole.
    // kUnknown: it may have happened. kRetry: it has not, and the budget is spent. kNotFound: there
    // is no such keyspace.
    world::Task<base::Result<model::Reply>> execute(model::Context context,
                                                    std::vector<model::Op> ops,
                                                    std::vector<model::Watched> watched);

    // The same, if it only reads and the replica here may answer, and need not wait for anything.
    std::optional<base::Result<model::Reply>> execute_now(const model::Context& context,
                                                          std::span<const model::Op> ops);

    // The short way of most GETs (partition::Partitions::get_now).
    std::optional<model::ValueView> get_now(const model::Context& context, model::SlotId slot,
                                            base::ByteView key);

    // As execute(), for a write that has its id already. Any node may repeat it.
    world::Task<base::Result<model::Reply>> execute_once(model::Request request);

    // Each for itself: those of one partition together, in their order, the partitions at once.
    // The level is that of parts which only read. `ops` stand where they are until then.
    world::Task<std::vector<base::Result<model::Done>>> execute_each(
        model::Context context, std::span<const model::Op> ops);

    // The versions that a key has had, up to that stamp (0: up to now), newest first.
    world::Task<base::Result<model::PastPage>> versions(const model::Context& context,
                                                        base::Bytes key, time::Hlc until,
                                                        std::uint64_t versions_max);

    // Asks the branch in this node's region for events, and the home if that one lags or fails.
    world::Task<base::Result<model::EventPage>> listen(model::EventQuery query);

    // A page of all keys of the keyspace, partition by partition; `next` says where the walk goes
    // on, nothing: it has ended. kInvalid: no walk ever comes there.
    world::Task<base::Result<model::ScanPage>> scan(model::KeyspaceId keyspace,
                                                    model::ScanPlace from, std::uint64_t keys_min,
                                                    time::Budget budget);
    world::Task<base::Result<model::KeyCount>> count_keys(model::KeyspaceId keyspace,
                                                          time::Budget budget);
    // The keys that one group has, be it a branch that follows. Its leader is asked once.
    world::Task<base::Result<std::uint64_t>> count_keys_of(base::GroupId group,
                                                           time::Budget budget);

    // Every key goes that is there when it begins; partition by partition, so others may see a part
    // of it. Answers when the last has gone. An error: some of them may be as they were.
    world::Task<base::Result<time::Hlc>> clear(model::Context context);

    [[nodiscard]] const CoordinatorCounts& counts() const { return counts_; }

private:
    struct Route {
        base::GroupId group;
        std::uint64_t policy_version = 0;
    };
    class Number;
    class Each;

    // coordinator.cc
    world::Task<base::Result<base::Bytes>> serve(base::Bytes question);
    [[nodiscard]] base::NodeId leader_of(base::GroupId group) const;

    // route.cc
    [[nodiscard]] base::Result<Route> route(model::KeyspaceId keyspace, model::SlotId slot) const;
    // The branch in the client's region, or if that is not known in this node's, where there is
    // one; else the nearest.
    [[nodiscard]] base::Result<Route> route_nearby(const model::Context& context,
                                                   model::SlotId slot) const;
    [[nodiscard]] base::GroupId nearest_branch(base::GroupId home) const;
    // Of the first key; all others must be in its partition.
    [[nodiscard]] base::Result<model::SlotId> common_slot(
        model::KeyspaceId keyspace, std::span<const model::Op> ops,
        std::span<const model::Watched> watched) const;
    [[nodiscard]] base::NodeId guess(base::GroupId group);
    // Who may answer without its leader: this node if it votes, or else anyone who does.
    [[nodiscard]] base::NodeId nearest(base::GroupId group) const;
    // Says what an answer of that node is worth, if somebody wants to know.
    void certify(const model::Context& context, base::NodeId node, const model::Reply& reply) const;
    void forget_guess(base::GroupId group, base::NodeId tried);

    // keep_trying.cc
    world::Task<base::Result<Answered>> ask_here(base::GroupId group, const Asked& asked);
    [[nodiscard]] time::Duration patience_for(base::GroupId group) const;
    world::Task<base::Result<Answered>> attempt(base::NodeId node, base::GroupId group,
                                                const Asked& asked, time::Budget budget);
    world::Task<base::Result<Answered>> keep_trying(model::SlotId slot, Asked asked,
                                                    time::Budget budget);

    // execute.cc
    // All nodes know feature level 2, which brought reads of the past; kInvalid: some do not.
    [[nodiscard]] bool knows_the_past() const {
        return parts_.directory().cluster().feature_level >= 2;
    }
    [[nodiscard]] base::Result<void> check_knows_the_past() const;
    // All keys of the request are in the partition of that slot.
    world::Task<base::Result<model::Reply>> execute_there(model::SlotId slot,
                                                          model::Request request);
    world::Task<base::Result<model::Reply>> execute_named(model::SlotId slot,
                                                          model::Request request);

    [[nodiscard]] model::ProposalId id_of(time::Hlc stamp) const;

    // keys.cc
    world::Task<base::Result<void>> in_each_partition(
        model::KeyspaceId keyspace,
        const std::function<world::Task<base::Result<void>>(model::SlotRange)>& act);

    Parts parts_;
    std::map<base::GroupId, base::NodeId> guesses_;
    std::set<std::uint64_t> outstanding_;
    model::Request asked_now_;  // Of what does not wait: the next one uses its room again.
    RetryBudget retries_;
    CoordinatorCounts counts_;
};

}  // namespace distkv::coordinator
