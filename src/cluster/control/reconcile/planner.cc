#include "control/reconcile/planner.h"

#include "control/reconcile/spans.h"
#include "directory/branch.h"
#include "directory/spread.h"
#include "directory/state.h"
#include "directory/voters.h"
#include "placement/leaders.h"
#include "placement/planner.h"
#include "world/deadline.h"

namespace distkv::control {

namespace {

constexpr Duration kPlanEvery = 500ms;
constexpr Duration kWhileChanging = 50ms;  // A cluster forms in many steps, one after the other.
constexpr Duration kPlanTimeout = 3s;
constexpr Duration kVoterSilence = 4s;  // A voter that answers no probe is then replaced.

// The most leader transfers in one round. The next round sees their results.
constexpr std::size_t kTransfersMax = 4;

// A replica leaves a reactor that its node no longer wants by way of another node. That is in a
// rack without another replica of the partition, if there is such a node.
std::vector<placement::Move> moves_off_surplus(const directory::State& state,
                                               const ClusterView& view) {
    std::vector<placement::Move> moves;
    const auto& members = view.cluster().members;
    for (const placement::Keyspace& keyspace : view.cluster().keyspaces) {
        const std::vector<GroupId> groups = state.branches_in(keyspace.id, view.region());
        for (const placement::Partition& partition : keyspace.partitions) {
            const directory::Branch& branch = *state.find(groups[partition.id.value]);
            const auto is_free = [&](const auto& member) {
                return member.state == placement::MemberState::kServing &&
                       !directory::holds_any(branch, member.id);
            };
            for (const auto& [id, replica] : branch.replicas) {
                if (!replica.is_wanted() ||
                    replica.reactor.value < state.find(replica.node)->info.reactors) {
                    continue;
                }
                const auto to = std::ranges::min_element(members, {}, [&](const auto& member) {
                    const auto is_beside = [&](NodeId node) {
                        return node != replica.node && state.find(node)->info.rack == member.rack;
                    };
                    return std::pair(!is_free(member),
                                     std::ranges::count_if(partition.replicas, is_beside));
                });
                if (to != members.end() && is_free(*to)) {
                    moves.push_back({.partition = {keyspace.id, partition.id},
                                     .from = replica.node,
                                     .to = to->id});
                }
            }
        }
    }
    return moves;
}

}  // namespace

MonoTime Planner::changed_at() {
    if (std::exchange(revision_seen_, client_.state().revision()) != client_.state().revision()) {
        revision_seen_at_ = world_.mono_now();
    }
    return revision_seen_at_;
}

// A node still counts as up for a moment after its death. If an operator lowers the replication in
// that moment, a living voter could leave and the dead one stay, which would stop the group. So the
// voters that stay must show that they have outlived the last change of the directory.
bool Planner::has_heard_those_who_stay(GroupId group, NodeId leaving) {
    const Duration unchanged_for = world_.mono_now() - changed_at();
    const auto was_heard = [&](NodeId node) {
        return node == world_.node() ||
               probes_.heard_ago(node).value_or(unchanged_for) < unchanged_for;
    };
    return has_live_majority({.is_up = was_heard}, *client_.state().find(group), leaving);
}

Task<void> Planner::run() {
    for (;;) {
        const bool is_changing = world_.mono_now() < changed_at() + kPlanEvery;
        co_await world_.sleep_for(is_changing ? kWhileChanging : kPlanEvery);
        const std::uint64_t term = client_.leads_in_term();
        if (term == 0) {
            continue;
        }
        if (read_in_term_ != term) {
            if (!co_await world::with_deadline(world_.scheduler(), world_.mono_now() + kPlanTimeout,
                                               client_.catch_up())) {
                continue;
            }
            read_in_term_ = term;
            deaths_ = {};
        }
        const Result<void> done = co_await step();
        if (!done) {
            world_.log().debug("planning_failed", {{"why", to_string(done.error())}});
        }
    }
}

Task<Result<void>> Planner::step() {
    CHECK(read_in_term_ != 0, "a plan begins with a read of the directory");
    if (!client_.state().exists()) {
        co_return Result<void>();
    }
    CO_TRY(co_await raise_feature_level());
    CO_TRY(co_await admit_members());
    CO_TRY(co_await choose_voters());
    CO_TRY(co_await judge_silent_nodes());
    CO_TRY(co_await spread_keyspaces());
    CO_TRY(co_await open_branches());
    const auto splits = splits_.due(client_.state(), probes_, world_.mono_now());
    for (const directory::BeginSplit& split : splits) {
        CO_TRY(co_await propose(split));
    }
    if (world_.mono_now() < place_again_) {
        co_return Result<void>();
    }
    place_again_ = world_.mono_now() + kPlanEvery;
    std::vector<directory::Command> spans = next_span_steps(client_.state(), probes_);
    for (directory::Command& command : spans) {
        CO_TRY(co_await propose(std::move(command)));
    }
    // A keyspace without regions may be placed anywhere, so it waits until it has got some.
    std::vector<directory::RegionId> regions;
    if (directory::regions_with_data(client_.state()).size() < 2) {
        regions.emplace_back();
    }
    for (const auto& [id, region] : client_.state().cluster().regions) {
        regions.push_back(id);
    }
    for (const directory::RegionId region : regions) {
        CO_TRY(co_await place_replicas(region));
        CO_TRY(co_await balance_leaders(region));
    }
    co_return Result<void>();
}

// Submits one step of a plan. A step that the directory refuses must not block the others.
Task<Result<void>> Planner::propose(directory::Command command) {
    const std::string name(directory::name_of(command));
    Result<void> done = co_await client_.submit_within(kPlanTimeout, std::move(command));
    if (!done && (done.error().code == Errc::kInvalid)) {
        world_.log().warn("plan_refused", {{"what", name}, {"why", done.error().detail}});
        co_return Result<void>();
    }
    co_return done;
}

// Raises the level once the last old node has been upgraded or removed.
Task<Result<void>> Planner::raise_feature_level() {
    const std::uint64_t possible = directory::feature_level_possible(client_.state());
    if (possible <= client_.state().cluster().feature_level) {
        co_return Result<void>();
    }
    CO_TRY(co_await client_.submit_within(kPlanTimeout, directory::SetFeatureLevel{possible}));
    world_.log().info("feature_level_raised", {{"to", possible}});
    co_return Result<void>();
}

// Activates joining members that are up and whose copy of the directory has caught up.
Task<Result<void>> Planner::admit_members() {
    std::vector<NodeId> ready;
    const multiraft::GroupView* group = host_.find(kDirectoryGroup);
    for (const auto& [node, member] : client_.state().contents().members) {
        if (member.state == directory::MemberState::kJoining && probes_.is_up(node) &&
            group != nullptr && group->core.has_caught_up(member.directory_replica)) {
            ready.push_back(node);
        }
    }
    for (const NodeId node : ready) {
        CO_TRY(co_await client_.submit_within(kPlanTimeout, directory::StartServing{node}));
    }
    co_return Result<void>();
}

Task<Result<void>> Planner::choose_voters() {
    const multiraft::GroupView* const group = host_.find(kDirectoryGroup);
    if (group == nullptr || !group->is_leader()) {
        co_return Result<void>();
    }
    // A node whose probes arrive may still hear nothing.
    const auto is_up = [this](NodeId node) {
        return probes_.is_up(node) && probes_.silence_of(node) < kVoterSilence;
    };
    const auto change = directory::next_voter_change(
        client_.state(), group->core.membership(), is_up,
        [group](raft::ReplicaId id) { return group->core.has_caught_up(id); });
    if (change) {
        CO_TRY(co_await propose(*change));
    }
    co_return Result<void>();
}

Task<Result<void>> Planner::judge_silent_nodes() {
    const std::vector<directory::SetDead> verdicts =
        deaths_.look(client_.state(), sight_of(client_.state(), probes_), world_.mono_now());
    for (const directory::SetDead& verdict : verdicts) {
        CO_TRY(co_await client_.submit_within(kPlanTimeout, verdict));
        world_.log().warn(verdict.is_dead ? "node_is_dead" : "dead_node_returned",
                          {{"node", verdict.node}});
    }
    co_return Result<void>();
}

// Takes keyspaces to regions that have appeared.
Task<Result<void>> Planner::spread_keyspaces() {
    std::vector<directory::SetRegions> wanted;
    for (const auto& [id, keyspace] : client_.state().contents().keyspaces) {
        if (auto spread = directory::next_spread(client_.state(), id)) {
            wanted.push_back(*std::move(spread));
        }
    }
    for (directory::SetRegions& spread : wanted) {
        CO_TRY(co_await propose(std::move(spread)));
    }
    co_return Result<void>();
}

// The remains of a lost branch are given up only while another is there to give a copy.
bool Planner::lacks_branches(KeyspaceId id, directory::RegionId region) const {
    const directory::State& state = client_.state();
    const std::vector<GroupId> groups = state.branches_in(id, region);
    const auto has_leader = [this](GroupId one) { return probes_.leader_of(one) != NodeId{}; };
    bool lacks = groups.empty();
    for (const GroupId group : groups) {
        if (state.needs_rebuilding(*state.find(group))) {
            if (has_leader(group) ||
                std::ranges::none_of(state.sources_of(*state.find(group)), has_leader)) {
                return false;
            }
            lacks = true;
        }
    }
    return lacks;
}

// Founds the branches that a keyspace lacks in a region, as soon as a node there is up.
Task<Result<void>> Planner::open_branches() {
    std::vector<directory::OpenBranches> wanted;
    for (const auto& [id, keyspace] : client_.state().contents().keyspaces) {
        for (const directory::RegionId region : keyspace.regions) {
            if (keyspace.state != directory::KeyspaceState::kLive || !lacks_branches(id, region)) {
                continue;
            }
            placement::Cluster there = ClusterView(client_.state(), probes_, region).cluster();
            std::erase_if(there.keyspaces, [&id](const auto& each) { return each.id == id; });
            std::erase_if(there.members, [this](const auto& member) {
                return member.state != placement::MemberState::kServing ||
                       !probes_.is_up(member.id) || probes_.runs_ahead(member.id);
            });
            if (there.members.empty()) {
                continue;
            }
            if (avoids_pairs(client_.state(), keyspace.policy(), keyspace.regions.size(), region)) {
                keep_one_member(there, probes_);
            }
            placement::Keyspace empty{
                .id = id, .replicas_wanted = keyspace.replication_factor, .partitions = {}};
            for (std::uint64_t i = 0; i < keyspace.partitions; ++i) {
                empty.partitions.push_back({.id = {i}, .replicas = {}, .leader = {}, .load = {}});
            }
            directory::OpenBranches opened{.keyspace = id, .region = region, .placement = {}};
            for (auto& each : placement::placed(there, std::move(empty)).partitions) {
                opened.placement.push_back(std::move(each.replicas));
            }
            CHECK(opened.placement.size() == keyspace.partitions);
            wanted.push_back(std::move(opened));
        }
    }
    for (directory::OpenBranches& opened : wanted) {
        CO_TRY(co_await propose(std::move(opened)));
    }
    co_return Result<void>();
}

Task<Result<void>> Planner::place_replicas(directory::RegionId region) {
    const ClusterView view(client_.state(), probes_, region);
    std::map<NodeId, std::size_t> busy = moves_by_node(client_.state());
    std::set<GroupId> touched;
    std::vector<directory::PlaceReplica> places;
    std::vector<placement::Move> moves = view.moves();
    std::ranges::move(moves_off_surplus(client_.state(), view), std::back_inserter(moves));
    for (const placement::Move& move : moves) {
        // A partition's moves must keep their order, so consider only its first one.
        const GroupId group = view.group_of(move.partition);
        if (!touched.insert(group).second || !view.may_place(group, move) ||
            (!move.to && !has_heard_those_who_stay(group, *move.from))) {
            continue;
        }
        const bool fits =
            (!move.to || (probes_.is_up(*move.to) && busy[*move.to] < kMovesPerNodeMax)) &&
            (!move.from || busy[*move.from] < kMovesPerNodeMax);
        const bool spreads_stamps = move.to && probes_.runs_ahead(*move.to) &&
                                    !probes_.runs_ahead(*client_.state().find(group));
        const bool lacks_room = move.to && move.why == placement::Why::kGone &&
                                !can_take(client_.state(), view.sight(),
                                          *client_.state().find(group), *move.to, busy[*move.to]);
        if (!fits || spreads_stamps || lacks_room) {
            continue;
        }
        for (const auto& end : {move.from, move.to}) {
            busy[end.value_or(directory::kNoNode)] += end ? 1 : 0;
        }
        CHECK(!move.to || busy[*move.to] <= kMovesPerNodeMax);
        places.push_back(view.place(group, move));
    }
    for (const directory::PlaceReplica& place : places) {
        CO_TRY(co_await propose(place));
    }
    co_return Result<void>();
}

// A partition without a usual leader gets the node that leads it now.
std::vector<directory::PreferLeader> Planner::settle(const ClusterView& view) const {
    std::vector<directory::PreferLeader> wishes;
    for (const auto& [group, branch] : client_.state().contents().branches) {
        const NodeId leader = probes_.leader_of(group);
        if (wishes.size() == kTransfersMax || leader == NodeId{} || branch.is_twin() ||
            ClusterView::usual_leader_of(branch)) {
            continue;
        }
        if (const auto wish = view.prefer(group, {.partition = {}, .from = {}, .to = leader})) {
            wishes.push_back(*wish);
        }
    }
    return wishes;
}

Task<Result<void>> Planner::balance_leaders(directory::RegionId region) {
    const ClusterView view(client_.state(), probes_, region);
    std::vector<directory::PreferLeader> wishes;
    for (const placement::Transfer& transfer : placement::plan_leaders(view.cluster())) {
        const GroupId group = view.group_of(transfer.partition);
        const auto wish = view.prefer(group, transfer);
        const bool can =
            probes_.is_up(transfer.to) && !probes_.clocks().off().contains(transfer.to);
        if (wish && wishes.size() < kTransfersMax && can) {
            wishes.push_back(*wish);
        }
    }
    if (wishes.empty()) {
        wishes = settle(view);
    }
    CHECK(wishes.size() <= kTransfersMax);
    for (const directory::PreferLeader& wish : wishes) {
        CO_TRY(co_await propose(wish));
    }
    co_return Result<void>();
}

}  // namespace distkv::control
