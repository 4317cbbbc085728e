#include "directory/apply/editor.h"

#include "directory/branch.h"
#include "directory/splits.h"

namespace distkv::directory {

namespace {

// Used only by a planted bug, to compute the next id.
ReplicaId above_all_in_use(const Contents& contents) {
    ReplicaId highest;
    for (const auto& [node, member] : contents.members) {
        highest = std::max(highest, member.directory_replica);
    }
    for (const auto& [group, branch] : contents.branches) {
        if (!branch.replicas.empty()) {
            highest = std::max(highest, branch.replicas.rbegin()->first);
        }
    }
    return ReplicaId{highest.value + 1};
}

// A partition's number changes when another one splits, so that cannot choose the reactor of a
// half. Its first slot with the bits reversed stays the same, and counts the halves in the order in
// which they are made: 8192 gives 1, then 4096 and 12288 give 2 and 3.
std::uint64_t turn_of_half(SlotId first) {
    std::uint64_t turn = 0;
    for (std::uint64_t bit = 1; bit < model::kSlots; bit *= 2) {
        turn = (turn * 2) + ((first.value & bit) != 0 ? 1 : 0);
    }
    return turn;
}

}  // namespace

// Names a partition as operators know it, by its number and its keyspace, not by its group.
std::string name_of_branch(const State& state, const Branch& branch) {
    const Keyspace& keyspace = *state.find(branch.keyspace);
    const auto is_before = [&](GroupId home) {
        return state.find(home)->slots.from < branch.slots.from;
    };
    return fmt::format("partition {} of '{}'",
                       std::ranges::count_if(state.branches_in(branch.keyspace), is_before),
                       keyspace.name);
}

void set_gone(Branch& branch, ReplicaId id) {
    Replica& replica = branch.replicas.at(id);
    CHECK(replica.since <= branch.change);
    CHECK(replica.is_wanted(), "`since` names the change that first gave it up");
    CHECK(branch.reported_change < branch.change, "an old report would let it be destroyed");
    replica.wanted = Wanted::kGone;
    replica.since = branch.change;
    if (branch.preferred_leader == id) {
        branch.preferred_leader = raft::kNobody;
    }
}

Result<Member*> Editor::member_at(NodeId node) {
    if (find(node) == nullptr) {
        return fail(Errc::kNotFound, "there is no node " + to_string(node));
    }
    if (find(node)->is_removed()) {
        return fail(Errc::kInvalid, "node " + to_string(node) + " has been removed");
    }
    return &contents_.members.at(node);
}

Result<Keyspace*> Editor::keyspace_at(KeyspaceId id) {
    const auto found = contents_.keyspaces.find(id);
    if (found == contents_.keyspaces.end() || found->second.state == KeyspaceState::kDropping) {
        return fail(Errc::kNotFound, "there is no keyspace " + to_string(id) + " (any more)");
    }
    return &found->second;
}

Result<Branch*> Editor::live_branch(GroupId group) {
    const auto found = contents_.branches.find(group);
    if (found == contents_.branches.end()) {
        return fail(Errc::kNotFound, "there is no partition " + to_string(group));
    }
    if (is_dropping(found->second)) {
        return fail(Errc::kInvalid, name_of_branch(*this, found->second) + " is being dropped");
    }
    return &found->second;
}

Result<Branch*> Editor::home_at(GroupId group, std::uint64_t epoch) {
    Branch* const home = TRY(live_branch(group));
    if (!home->is_home() || home->epoch != epoch) {
        return fail(Errc::kInvalid, "partition {} is at epoch {}{}: plan again", group, home->epoch,
                    home->is_home() ? "" : ", and not the home");
    }
    return home;
}

ReplicaId Editor::take_replica() {
    ReplicaId& next = contents_.cluster.next_replica;
    if (MUTANT(directory_reuses_replica_ids)) {
        next = above_all_in_use(contents_);
    }
    return ReplicaId{next.value++};
}

ReplicaId Editor::add_replica(GroupId group, Branch& branch, NodeId node) {
    const ReplicaId id = take_replica();
    CHECK(!branch.replicas.contains(id) || MUTANT(directory_reuses_replica_ids));
    CHECK(branch.replicas.size() < kReplicasMax);
    CHECK(find(node) != nullptr);
    CHECK(!find(node)->is_removed(), "a removed node never reports on its replicas");
    CHECK(!is_dropping(branch), "its node would destroy a replica that is wanted");
    CHECK(wanted_on(branch, node) == raft::kNobody || MUTANT(directory_places_twice_on_a_node));
    // The reactor follows from the partition, so its replicas on equal nodes have the same one. The
    // keyspace shifts it, so that keyspaces of one partition do not all use the first reactor.
    const auto [from, until] = branch.slots;
    const std::uint64_t place = branch.is_twin()    ? turn_of_half(upper_half(branch.slots).from)
                                : branch.splits > 0 ? turn_of_half(from)
                                                    : from.value / (until.value - from.value);
    const std::uint64_t turn = branch.keyspace.value - 1 + place;
    branch.replicas[id] = {
        .node = node, .since = branch.change, .reactor = {turn % find(node)->info.reactors}};
    index_.by_node[node].insert(group);
    return id;
}

ReplicaId Editor::keep_or_add_replica(GroupId group, Branch& branch, NodeId node) {
    const ReplicaId id = may_stay_on(cluster(), branch, node);
    if (id == raft::kNobody) {
        return add_replica(group, branch, node);
    }
    Replica& staying = branch.replicas.at(id);
    CHECK(!may_destroy(*find(branch.keyspace), branch, staying), "it may have lost its votes");
    staying.wanted = Wanted::kVoter;
    staying.since = branch.change;
    return id;
}

GroupId Editor::add_branch(Branch branch, const std::vector<NodeId>& nodes) {
    const GroupId group = contents_.cluster.next_group;
    ++contents_.cluster.next_group.value;
    CHECK(!contents_.branches.contains(group), "ids are never reused");
    CHECK(!nodes.empty());
    CHECK(branch.replicas.empty(), "all replicas of a new group are its founders");
    CHECK(contents_.branches.size() < kPartitionsMax, "no node could decode the directory");
    for (const NodeId node : nodes) {
        const ReplicaId replica = add_replica(group, branch, node);
        branch.replicas[replica].role = Role::kVoter;  // It is in the first membership.
        branch.initial.push_back(replica);
    }
    index_.add(group, branch);
    contents_.branches[group] = std::move(branch);
    return group;
}

// Nodes destroy the replicas of unknown partitions (duty.h, may_destroy); active ones list their
// orphans first. If the keyspace returns to that region, it gets new groups.
void Editor::forget_branch(GroupId group) {
    const Branch branch = std::move(contents_.branches.at(group));
    CHECK(!branch.is_sole_home(), "it may have the only copy of acknowledged writes");
    contents_.branches.erase(group);
    for (const auto& [id, replica] : branch.replicas) {
        index_.by_node[replica.node].erase(group);
    }
    index_.remove(group, branch);
}

// Erases what is finished: replicas, then the partition, then the keyspace.
void Editor::settle(GroupId group) {
    const auto found = contents_.branches.find(group);
    CHECK(found != contents_.branches.end());
    Branch& branch = found->second;
    const bool dropping = is_dropping(branch);
    std::set<NodeId> left;
    std::erase_if(branch.replicas, [&](const auto& at) {
        const Replica& replica = at.second;
        const bool ends = replica.destroyed && (dropping || replica.role == Role::kNone);
        if (ends) {
            left.insert(replica.node);
        }
        return ends;
    });
    for (const NodeId node : left) {
        if (!holds_any(branch, node)) {
            index_.by_node[node].erase(group);
        }
    }
    if (!branch.replicas.empty()) {
        return;
    }
    CHECK(dropping, "a live partition keeps the voters of its last report");
    const KeyspaceId keyspace = branch.keyspace;
    index_.remove(group, branch);
    contents_.branches.erase(found);
    const auto branches = index_.by_region.lower_bound({keyspace, RegionId{}});
    if (!index_.by_slot.contains(keyspace) &&
        (branches == index_.by_region.end() || branches->first.first != keyspace)) {
        contents_.keyspaces.erase(keyspace);
    }
}

void Editor::begin_epoch(GroupId home, GroupId next) {
    std::set<GroupId> branches = followers_of(home);
    branches.insert(home);
    std::ranges::copy(peers_of(home), std::inserter(branches, branches.end()));
    CHECK(branches.contains(next));
    for (const GroupId branch : branches) {
        index_.remove(branch, contents_.branches.at(branch));
    }
    for (const GroupId branch : branches) {
        Branch& one = contents_.branches.at(branch);
        ++one.epoch;
        one.is_sealed = false;
        one.follows = branch == next ? GroupId{} : next;
        index_.add(branch, one);
    }
}

}  // namespace distkv::directory
