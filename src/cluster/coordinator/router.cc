#include "coordinator/router.h"

#include "commands/table.h"
#include "directory/branch.h"
#include "model/slot.h"

namespace distkv::coordinator {

namespace {

std::unexpected<Error> closed_to_clients() {
    return fail(Errc::kInvalid,
                "LOADING the keyspace has access=closed, as during a restore or an import");
}

// Returns the epoch that a replica must have reached before it answers a session. The first
// partition of a cut announces the loss of all. A partition that has not moved yet still has the
// lost writes, and sessions would not be told again, so they must wait for its next epoch.
std::uint64_t epoch_for_sessions(const directory::Keyspace& keyspace,
                                 const directory::Branch& home) {
    const auto is_announced = [&home](const directory::Failover& one) {
        return one.from == home.region && one.is_cut && !one.is_finished();
    };
    const bool awaits_cut = home.deposed != directory::Deposed::kNo &&
                            std::ranges::any_of(keyspace.failovers, is_announced);
    return home.epoch + (awaits_cut ? 1 : 0);
}

}  // namespace

Result<Route> Router::route(KeyspaceId keyspace, SlotId slot) const {
    const directory::State& directory = parts_.directory();
    const directory::Keyspace* found = directory.find(keyspace);
    const auto group = directory.branch_of(keyspace, slot);
    if (found == nullptr || !group) {
        // The copy is empty while its replica loads a snapshot, or is replaced.
        return directory.exists()
                   ? fail(Errc::kNotFound, "there is no keyspace " + to_string(keyspace))
                   : fail(Errc::kRetry, "this node is reading the cluster's metadata again");
    }
    if (found->is_opening) {
        return fail(Errc::kRetry, "the prefix is being given to '" + found->name + "'");
    }
    const bool is_closed = found->access == model::Access::kClosed;
    if (found->places().empty()) {
        const std::uint64_t splits = found->splits.empty() ? 0 : directory.find(*group)->splits;
        return Route{*group, found->policy_version + splits, 0, is_closed};
    }
    const directory::Branch& home = *directory.find(*group);
    const std::uint64_t version = found->policy_version + home.own_versions();
    return home.rules().has_peers
               ? Route{*group, version, 0, is_closed, home.mode, home.region}
               : Route{*group, version, epoch_for_sessions(*found, home), is_closed};
}

Result<Route> Router::route_write(const model::Context& context, SlotId slot) const {
    Result<Route> home = route(context.keyspace, slot);
    if (home && home->is_closed && !context.passes_closed) {
        return closed_to_clients();
    }
    if (home && home->rules().has_peers) {
        home = route_active(context, slot, *home);
    }
    return home;
}

// Chooses the branch of an active keyspace: the one that the context names, or else the nearest. A
// write in doubt names the branch of its earlier attempt. Each branch remembers only its own
// answers, so a retry at another one would count an INCR twice.
Result<Route> Router::route_active(const model::Context& context, SlotId slot, Route first) const {
    const directory::State& directory = parts_.directory();
    if (const Result<void> allowed = consistency::check_for_active(context); !allowed) {
        // It may be primary already: a far node hears of that after the operator.
        return directory.find(first.group)->is_sealed
                   ? fail(Errc::kRetry, "the mode of the partition is changing")
                   : std::unexpected(allowed.error());
    }
    GroupId group = context.branch;
    if (context.only_region != model::RegionId{}) {
        const auto there = directory.branch_of(context.keyspace, slot, context.only_region);
        if (!there) {
            return fail(Errc::kRetry, "the region has left the keyspace");
        }
        group = *there;
    }
    // A step of a fill must run once, but a region learns of another's cursor only later. Two
    // regions would each grant all units of an escrow counter. So one branch takes all steps.
    if (group == GroupId{} && first.is_closed) {
        group = first.group;
    }
    if (group == GroupId{}) {
        const auto there = directory.branch_of(context.keyspace, slot, region_of(context));
        const bool is_near = there && !directory.is_paused(*directory.find(*there)) &&
                             (parts_.host.find(*there) != nullptr || !is_out_of_reach(*there));
        group = is_near ? *there : nearest_branch(first.group).value_or(first.group);
    }
    const directory::Branch* const branch = directory.find(group);
    if (branch == nullptr) {
        return fail(Errc::kRetry, "the region has left the keyspace");
    }
    return Route{group, first.policy_version, 0, first.is_closed, first.mode, branch->region};
}

model::RegionId Router::region_of(const model::Context& context) const {
    const directory::Member* const here = parts_.directory().find(parts_.world.node());
    return context.client.region != model::RegionId{} || here == nullptr ? context.client.region
                                                                         : here->region;
}

Result<Route> Router::route_read(const model::Context& context, SlotId slot) const {
    const Route home = TRY(route_write(context, slot));
    return consistency::need_of(context).needs_home() ? home : nearby(context, slot, home);
}

Route Router::nearby(const model::Context& context, SlotId slot, Route home) const {
    if (home.rules().has_home) {
        const auto there = parts_.directory().branch_of(context.keyspace, slot, region_of(context));
        home.group = there ? *there : nearest_branch(home.group).value_or(home.group);
    }
    return home;
}

// The answer passes through this node, so the round trips from here count.
std::optional<GroupId> Router::nearest_branch(GroupId home, const std::set<GroupId>& but) const {
    const directory::State& directory = parts_.directory();
    const directory::Branch* const found = directory.find(home);
    CHECK(found != nullptr && found->is_home());
    const directory::Keyspace& keyspace = *directory.find(found->keyspace);
    if (keyspace.regions.size() < 2) {
        return std::nullopt;
    }
    std::vector<GroupId> branches = {home};
    std::ranges::copy(directory.followers_of(home), std::back_inserter(branches));
    std::ranges::copy(directory.peers_of(home), std::back_inserter(branches));
    std::erase_if(branches, [&but](GroupId group) { return but.contains(group); });
    std::optional<GroupId> best;
    Duration shortest = Duration::max();
    for (const GroupId group : branches) {
        const directory::Branch& branch = *directory.find(group);
        for (const auto& [id, replica] : branch.replicas) {
            const world::Address at = world::control_address(replica.node);
            const auto way = replica.node == parts_.world.node()
                                 ? Duration::zero()
                                 : parts_.host.measured_round_trip(at);
            if (way && *way < shortest && replica.is_wanted() && !parts_.host.is_silent(at) &&
                !std::ranges::binary_search(keyspace.paused, branch.region)) {
                best = group;
                shortest = *way;
            }
        }
    }
    return best;
}

bool Router::spans_partitions(const model::Request& request, SlotId slot) const {
    const directory::State& directory = parts_.directory();
    const auto is_elsewhere = [&](ByteView key) {
        const SlotId other = model::slot_of(key);
        return other != slot && directory.branch_of(request.context.keyspace, other) !=
                                    directory.branch_of(request.context.keyspace, slot);
    };
    return std::ranges::any_of(request.watched, is_elsewhere, &model::Watched::key) ||
           std::ranges::any_of(request.ops, [&](const model::Op& op) {
               return model::is_wide(op)
                          ? std::ranges::any_of(commands::keys_named_by(op), is_elsewhere)
                          : is_elsewhere(op.key);
           });
}

NodeId Router::leader_of(GroupId id) const {
    const multiraft::GroupView* group = parts_.host.find(id);
    const directory::Branch* branch = parts_.directory().find(id);
    return group == nullptr || branch == nullptr
               ? NodeId()
               : directory::node_of(*branch, group->core.leader());
}

// Prefers what the local replica knows, then the last guess, the preferred leader, and any replica.
NodeId Router::likely_leader(GroupId group) {
    const NodeId known = leader_of(group);
    if (known != NodeId{}) {
        return known;
    }
    const auto guessed = guesses_.find(group);
    if (guessed != guesses_.end()) {
        return guessed->second;
    }
    const directory::Branch* branch = parts_.directory().find(group);
    if (branch == nullptr || branch->replicas.empty()) {
        return parts_.world.node();
    }
    const auto preferred = branch->replicas.find(branch->preferred_leader);
    if (preferred != branch->replicas.end() && preferred->second.is_wanted()) {
        return guesses_[group] = preferred->second.node;
    }
    const auto any =
        std::next(branch->replicas.begin(),
                  static_cast<std::ptrdiff_t>(parts_.world.rng().below(branch->replicas.size())));
    return guesses_[group] = any->second.node;
}

NodeId Router::any_voter(GroupId group) const {
    const directory::Branch* branch = parts_.directory().find(group);
    const multiraft::GroupView* const here = parts_.host.find(group);
    if ((here != nullptr && here->core.membership().is_voter(here->replica)) || branch == nullptr ||
        sibling_with(group)) {
        return parts_.world.node();
    }
    std::vector<NodeId> there;
    for (const auto& [id, replica] : branch->replicas) {
        if (replica.is_wanted() && replica.role == directory::Role::kVoter &&
            !is_out_of_reach(replica.node)) {
            there.push_back(replica.node);
        }
    }
    const auto is_near = [this](NodeId node) { return is_in_this_region(node); };
    if (std::ranges::any_of(there, is_near)) {
        std::erase_if(there, std::not_fn(is_near));
    }
    return there.empty() ? parts_.world.node() : there[parts_.world.rng().below(there.size())];
}

std::optional<base::ReactorId> Router::sibling_with(GroupId group) const {
    const World& here = parts_.world;
    const directory::Branch* const branch =
        here.reactor_count() == 1 ? nullptr : parts_.directory().find(group);
    if (branch != nullptr) {
        for (const auto& [id, replica] : branch->replicas) {
            if (replica.node == here.node() && replica.role == directory::Role::kVoter &&
                !replica.lost && replica.reactor != here.reactor() &&
                replica.reactor.value < here.reactor_count()) {
                return replica.reactor;
            }
        }
    }
    return std::nullopt;
}

bool Router::is_in_this_region(NodeId node) const {
    const directory::Member* const here = parts_.directory().find(parts_.world.node());
    const directory::Member* const there = parts_.directory().find(node);
    return here != nullptr && there != nullptr && here->region == there->region;
}

NodeId Router::node_for(const consistency::Need& need, GroupId group, int n) {
    if (need.takes_anything()) {
        return any_voter(group);
    }
    const NodeId leader = likely_leader(group);
    const bool asks_majority =
        need.who == consistency::Answerer::kHomeMajority && (n % 2 == 1 || is_out_of_reach(leader));
    return asks_majority ? any_voter(group) : leader;
}

// A replica here answers for less than it costs to pass the read on. Otherwise the reads of a hot
// partition go to all its replicas. The leader of a global one is far, so a near follower may try.
std::optional<NodeId> Router::follower_for(const consistency::Need& need, GroupId group) {
    if (need.who == consistency::Answerer::kHomeLeader || need.takes_anything() ||
        need.counts_versions()) {
        return std::nullopt;
    }
    if (const auto here = parts_.partitions.replicas.here(group)) {
        const partition::GroupState& state = here->machine.now().state;
        const bool can_judge =
            !here->group.is_leader() &&
            (need.needs_home() || parts_.partitions.recency.of_follower(group, *here) ||
             !state.has_standbys || state.is_global);
        return can_judge ? std::optional(parts_.world.node()) : std::nullopt;
    }
    if (sibling_with(group)) {
        return likely_leader(group) == parts_.world.node() ? std::nullopt
                                                           : std::optional(parts_.world.node());
    }
    const directory::Branch& branch = *parts_.directory().find(group);
    if (!need.needs_home() && parts_.directory().find(branch.keyspace)->is_global() &&
        !is_in_this_region(likely_leader(group))) {
        const NodeId node = any_voter(group);
        return is_in_this_region(node) ? std::optional(node) : std::nullopt;
    }
    if (need.needs_home() ||
        !heat_.is_hot({branch.keyspace, branch.slots.from}, parts_.world.mono_now())) {
        return std::nullopt;
    }
    ++counts_.spread;
    const NodeId node = any_voter(group);
    return node == likely_leader(group) ? std::nullopt : std::optional(node);
}

bool Router::is_out_of_reach(NodeId node) const {
    const world::Address at = world::control_address(node);
    return node != parts_.world.node() && parts_.host.is_silent(at) && !parts_.calls.has_detour(at);
}

bool Router::is_out_of_reach(GroupId group) const {
    const directory::Branch* const branch = parts_.directory().find(group);
    return branch != nullptr && std::ranges::all_of(branch->replicas, [this](const auto& at) {
               return is_out_of_reach(at.second.node);
           });
}

bool Router::is_in_a_minority(GroupId group) const {
    const directory::Branch* const branch = parts_.directory().find(group);
    if (branch == nullptr || (parts_.host.find(group) == nullptr && !sibling_with(group))) {
        return false;
    }
    const auto silent = std::ranges::count_if(
        branch->replicas, [this](const auto& at) { return is_out_of_reach(at.second.node); });
    return 2 * silent > std::ssize(branch->replicas);
}

// `tried` has refused, and named `leader`, which may be 0.
void Router::redirect_guess(GroupId group, NodeId tried, NodeId leader) {
    if (leader != NodeId{} && leader != tried) {
        guesses_[group] = leader;
    } else {
        forget_guess(group, tried);
    }
}

// `tried` did not answer, or does not lead. The next guess is another replica, chosen at random.
void Router::forget_guess(GroupId group, NodeId tried) {
    guesses_.erase(group);
    if (tried != parts_.world.node() && sibling_with(group)) {
        guesses_[group] = parts_.world.node();  // Its replica knows best.
        return;
    }
    const directory::Branch* branch = parts_.directory().find(group);
    if (branch == nullptr) {
        return;
    }
    std::vector<NodeId> others;
    for (const auto& [id, replica] : branch->replicas) {
        if (replica.node != tried && !replica.destroyed) {
            others.push_back(replica.node);
        }
    }
    if (!others.empty()) {
        guesses_[group] = others[parts_.world.rng().below(others.size())];
    }
}

}  // namespace distkv::coordinator
