// The commands that say where replicas shall be, and the reports of where they are. Most reports
// come more than once, and some come late.

#include "directory/apply/commands.h"
#include "directory/branch.h"
#include "directory/global.h"
#include "directory/policy_checks.h"

namespace distkv::directory {

namespace {

// Whether the command repeats the last decision.
bool is_repeated(const PlaceReplica& command, const Branch& branch) {
    if (branch.change != command.expected_change + 1) {
        return false;
    }
    const auto decided = [&](ReplicaId id, Wanted wanted) {
        const auto found = branch.replicas.find(id);
        return found != branch.replicas.end() && found->second.wanted == wanted &&
               found->second.since == branch.change;
    };
    const bool added =
        command.add == kNoNode || decided(wanted_on(branch, command.add), Wanted::kVoter);
    const bool removed = command.remove == raft::kNobody ||
                         !branch.replicas.contains(command.remove) ||
                         decided(command.remove, Wanted::kGone);
    return added && removed;
}

// Two repairs are allowed during a change: replacing a joining replica whose node cannot take it,
// and adding one in place of a joining replica that died, before the old one leaves.
bool is_repair(const PlaceReplica& command, const Branch& branch, std::uint64_t factor) {
    if (command.add == kNoNode) {
        return false;
    }
    if (command.remove == raft::kNobody) {
        return !is_adding(branch) && wanted_voters(branch) < factor;
    }
    const auto found = branch.replicas.find(command.remove);
    return found != branch.replicas.end() && found->second.is_wanted() &&
           (found->second.role == Role::kNone || found->second.role == Role::kLearner);
}

Result<void> check_numbers(const PlaceReplica& command, const Branch& branch, std::uint64_t factor,
                           const std::string& name) {
    const std::size_t before = wanted_voters(branch);
    const std::size_t after =
        before + (command.add == kNoNode ? 0 : 1) - (command.remove == raft::kNobody ? 0 : 1);
    const std::string has =
        fmt::format("{} would have {} voters, its replication factor is {}", name, after, factor);
    if (after < before && after < factor) {
        return fail(Errc::kInvalid, has + ": add one together with the removal");
    }
    if (after > before && after > factor) {
        return fail(Errc::kInvalid, has + ": remove one together with the addition");
    }
    if (command.add != kNoNode && branch.replicas.size() >= kReplicasMax) {
        return fail(Errc::kRetry,
                    "{} has {} replicas that are being added or removed: wait until some are done",
                    name, kReplicasMax);
    }
    return {};
}

Result<void> check_place(const State& state, const PlaceReplica& command, const Branch& branch) {
    const std::string name = name_of_branch(state, branch);
    const std::uint64_t factor = state.replicas_wanted(branch);
    if (branch.change != command.expected_change) {
        return fail(Errc::kInvalid, "{} is at change {}, not {}: plan again", name, branch.change,
                    command.expected_change);
    }
    if (command.add == kNoNode && command.remove == raft::kNobody) {
        return fail(Errc::kInvalid, "nothing to add and nothing to remove");
    }
    if (must_span(state, branch)) {
        return fail(Errc::kInvalid, name + " is global, so its voters change all at once");
    }
    if (has_lost_majority(branch)) {
        return fail(Errc::kInvalid,
                    name + " has lost its majority and cannot be changed; drop its keyspace");
    }
    if (is_changing(branch) && !is_repair(command, branch, factor)) {
        return fail(Errc::kRetry, name +
                                      " is changing already: wait until its leader has "
                                      "reported the end of change " +
                                      std::to_string(branch.change));
    }
    if (command.add != kNoNode) {
        const Member* member = state.find(command.add);
        if (member == nullptr || member->state != MemberState::kServing) {
            return fail(Errc::kInvalid,
                        "node " + to_string(command.add) + " is not active: choose another one");
        }
        if (holds_no_data(*member)) {
            return fail(Errc::kInvalid, "node " + to_string(command.add) +
                                            " has weight 0 and holds no data: choose another one");
        }
        if (branch.region != RegionId{} && member->region != branch.region) {
            return fail(Errc::kInvalid, "node {} is not in {}, where {} belongs",
                        to_string(command.add), state.cluster().regions.at(branch.region).name,
                        name);
        }
        if (must_leave_first(state.cluster(), branch, command.add) &&
            !MUTANT(directory_places_twice_on_a_node)) {
            const bool wanted = wanted_on(branch, command.add) != raft::kNobody;
            return fail(
                wanted ? Errc::kInvalid : Errc::kRetry,
                fmt::format("node {} has a replica of {}{}", to_string(command.add), name,
                            wanted ? ": choose another one" : " that is not destroyed yet"));
        }
    }
    if (command.remove != raft::kNobody) {
        const auto found = branch.replicas.find(command.remove);
        if (found == branch.replicas.end() || !found->second.is_wanted()) {
            return fail(Errc::kInvalid, "replica {} of {} does not exist, so it cannot be removed",
                        to_string(command.remove), name);
        }
    }
    return check_numbers(command, branch, factor, name);
}

Result<void> check_place_all(const State& state, const PlaceAll& command, const Branch& branch) {
    const auto refuse = [&command](std::string_view why) {
        return fail(Errc::kInvalid, "partition {} {}: plan again", command.group, why);
    };
    if (branch.change != command.expected_change || has_lost_majority(branch)) {
        return refuse("has changed meanwhile, or has lost its majority");
    }
    const bool spans = must_span(state, branch);
    const std::vector<RegionId> regions =
        spans ? state.find(branch.keyspace)->span() : std::vector{branch.region};
    TRY(check_placement(state, {command.nodes}, kReplicationFactorMax, {}));
    std::size_t replicas = branch.replicas.size();
    for (const NodeId node : command.nodes) {
        const bool is_new = wanted_on(branch, node) == raft::kNobody;
        if (std::ranges::count(regions, state.find(node)->region) == 0 ||
            (is_new && must_leave_first(state.cluster(), branch, node)) ||
            (!holds_any(branch, node) && ++replicas > kReplicasMax)) {
            return refuse(fmt::format("can have no replica on node {} now", node));
        }
    }
    if (spans && !survives_any_region(state, command.nodes)) {
        return refuse("would not survive the loss of a region");
    }
    if (!spans && needs_outliers(state, command.group)) {
        return refuse("needs its voters in other regions until it has a standby");
    }
    return {};
}

bool is_older(const ReportMembers& command, const Branch& branch) {
    if (command.index == branch.reported_index) {
        return command.change <= branch.reported_change;
    }
    return command.index < branch.reported_index && !MUTANT(directory_report_goes_back);
}

std::string name_of_replica(ReplicaId replica, GroupId group) {
    return fmt::format("replica {} of partition {}", replica, group);
}

// For an id that is not in the directory. A late report may name one that has been erased.
template <class Tag>
Result<void> check_issued(base::Id<Tag> id, base::Id<Tag> next, const std::string& name) {
    if (id.value == 0 || id >= next) {
        return fail(Errc::kNotFound, name + " never existed");
    }
    return {};
}

// Returns the replica that a node reports on, or null if the directory has erased it.
Result<Replica*> reported_replica(Editor& state, GroupId group, ReplicaId id, NodeId node) {
    if (state.find(group) == nullptr) {
        TRY(check_issued(group, state.cluster().next_group, "partition " + to_string(group)));
        return nullptr;
    }
    const std::string name = name_of_replica(id, group);
    if (!state.at(group).replicas.contains(id)) {
        TRY(check_issued(id, state.cluster().next_replica, name));
        return nullptr;
    }
    Replica& replica = state.at(group).replicas.at(id);
    if (replica.node != node) {
        return fail(Errc::kInvalid, "{} is on node {}, not {}", name, replica.node, node);
    }
    return &replica;
}

Result<void> check_report(const ReportMembers& command, const Branch& branch) {
    const std::string name = "the report of partition " + to_string(command.group);
    if (command.change > branch.change) {
        return fail(Errc::kInvalid, "{} knows change {}, and there have been only {}", name,
                    command.change, branch.change);
    }
    if (command.change < branch.reported_change && !MUTANT(directory_report_goes_back)) {
        return fail(
            Errc::kInvalid,
            "{} knows changes up to {}, the one before it knew more: read the directory first",
            name, command.change);
    }
    if (std::ranges::none_of(command.roles, [](const auto& at) {
            return at.second == Role::kVoter || at.second == Role::kIncoming;
        })) {
        return fail(Errc::kInvalid, name + " has no voter");
    }
    for (const auto& [id, role] : command.roles) {
        if (!branch.replicas.contains(id)) {
            return fail(Errc::kInvalid,
                        "{} has replica {}, which is not one of its own: remove that first", name,
                        id);
        }
    }
    if (command.index == branch.reported_index && !has_roles(branch, command.roles)) {
        return fail(Errc::kInvalid, "{} says of index {} something other than an earlier report",
                    name, command.index);
    }
    return {};
}

// The commit of this command proves that the directory has a majority without the lost replica.
Result<Answer> lose_of_directory(Editor& state, const ReplicaLost& command) {
    Member& member = *TRY(state.member_at(command.node));
    if (command.replica > member.directory_replica) {
        return fail(Errc::kNotFound, name_of_replica(command.replica, command.group) +
                                         " has never been on node " + to_string(command.node));
    }
    if (command.replica < member.directory_replica) {
        return Answer{.replica = member.directory_replica};
    }
    member.directory_replica = state.take_replica();
    return Answer{.changed = true, .replica = member.directory_replica};
}

}  // namespace

Result<Answer> run(Editor& state, const PlaceReplica& command) {
    Branch& branch = *TRY(state.live_branch(command.group));
    if (is_repeated(command, branch)) {
        return Answer{
            .replica = command.add == kNoNode ? raft::kNobody : wanted_on(branch, command.add),
            .number = branch.change};
    }
    TRY(check_place(state, command, branch));
    Answer answer{.changed = true, .number = ++branch.change};
    if (command.remove != raft::kNobody) {
        set_gone(branch, command.remove);
    }
    if (command.add != kNoNode) {
        answer.replica = state.keep_or_add_replica(command.group, branch, command.add);
    }
    CHECK(wanted_voters(branch) > 0, "no plan gives up the last replica of a partition");
    return answer;
}

Result<Answer> run(Editor& state, const PlaceAll& command) {
    Branch& branch = *TRY(state.live_branch(command.group));
    if (std::ranges::is_permutation(command.nodes, wanted_nodes(branch))) {
        return Answer{.number = branch.change};
    }
    TRY(check_place_all(state, command, branch));
    ++branch.change;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.is_wanted() && std::ranges::count(command.nodes, replica.node) == 0) {
            set_gone(branch, id);
        }
    }
    for (const NodeId node : command.nodes) {
        if (wanted_on(branch, node) == raft::kNobody) {
            state.keep_or_add_replica(command.group, branch, node);
        }
    }
    CHECK(wanted_voters(branch) >= command.nodes.size(), "each of the nodes has a replica");
    return Answer{.changed = true, .number = branch.change};
}

Result<Answer> run(Editor& state, const PreferLeader& command) {
    Branch& branch = *TRY(state.live_branch(command.group));
    const auto found = branch.replicas.find(command.replica);
    if (command.replica != raft::kNobody &&
        (found == branch.replicas.end() || !found->second.is_wanted())) {
        return fail(Errc::kInvalid, "replica {} of {} does not exist, so it cannot lead",
                    command.replica, name_of_branch(state, branch));
    }
    const bool changed = std::exchange(branch.preferred_leader, command.replica) != command.replica;
    return Answer{.changed = changed};
}

// ---- Reports

Result<Answer> run(Editor& state, const ReportMembers& command) {
    const auto found = state.contents().branches.find(command.group);
    if (found == state.contents().branches.end()) {
        const std::string name = "partition " + to_string(command.group);
        TRY(check_issued(command.group, state.cluster().next_group, name));
        return Answer{};
    }
    Branch& branch = found->second;
    if (state.is_dropping(branch) || is_older(command, branch)) {
        return Answer{};
    }
    TRY(check_report(command, branch));
    for (auto& [id, replica] : branch.replicas) {
        const auto reported = command.roles.find(id);
        replica.role = reported == command.roles.end() ? Role::kNone : reported->second;
    }
    CHECK(command.index >= branch.reported_index || MUTANT(directory_report_goes_back));
    CHECK(command.change <= branch.change, "later removals would count as reported");
    branch.reported_index = command.index;
    branch.reported_change = command.change;
    state.settle(command.group);
    return Answer{.changed = true};
}

Result<Answer> run(Editor& state, const ReplicaGone& command) {
    Replica* const replica =
        TRY(reported_replica(state, command.group, command.replica, command.node));
    if (replica == nullptr) {
        return Answer{};
    }
    Branch& branch = state.at(command.group);
    const std::string name = name_of_replica(command.replica, command.group);
    if (replica->is_wanted()) {
        return fail(Errc::kInvalid,
                    name + " is still wanted: if it was destroyed, report it as lost");
    }
    if (replica->destroyed) {
        return Answer{};
    }
    // A lost replica is already destroyed, whatever has happened to the others since.
    if (!replica->lost && !may_destroy(*state.find(branch.keyspace), branch, *replica)) {
        return fail(Errc::kRetry, name +
                                      " may still be a member of its group: wait until the "
                                      "leader has reported that it is not");
    }
    replica->destroyed = true;
    state.settle(command.group);
    return Answer{.changed = true};
}

Result<Answer> run(Editor& state, const ReplicaLost& command) {
    if (command.group == kDirectoryGroup) {
        return lose_of_directory(state, command);
    }
    Replica* const replica =
        TRY(reported_replica(state, command.group, command.replica, command.node));
    if (replica == nullptr) {
        return Answer{};
    }
    Branch& branch = state.at(command.group);
    if (replica->lost) {
        return Answer{.replica = wanted_on(branch, command.node), .number = branch.change};
    }
    if (branch.replicas.size() >= kReplicasMax) {
        return fail(Errc::kRetry,
                    "partition {} has {} replicas that are being added "
                    "or removed: wait until some are done",
                    command.group, kReplicasMax);
    }
    replica->lost = true;
    Answer answer{.changed = true};
    if (replica->is_wanted()) {
        ++branch.change;
        set_gone(branch, command.replica);
        if (!has_lost_majority(branch)) {
            answer.replica = state.add_replica(command.group, branch, command.node);
        }
    }
    answer.number = branch.change;
    return answer;
}

}  // namespace distkv::directory
