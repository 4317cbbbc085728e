// Where replicas shall be.
#include "directory/branch.h"
#include "directory/global.h"
#include "directory/state.h"
#include "directory/weight.h"

namespace distkv::directory {

namespace {

// As operators know it: the id of its group means nothing to them.
std::string name_of_branch(const State& state, const Branch& branch) {
    const Keyspace& keyspace = *state.find(branch.keyspace);
    const auto is_before = [&](GroupId home) {
        return state.find(home)->slots.from < branch.slots.from;
    };
    return fmt::format("partition {} of '{}'",
                       std::ranges::count_if(state.branches_in(branch.keyspace), is_before),
                       keyspace.name);
}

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

}  // namespace

Result<Branch*> State::live_branch(GroupId group) {
    const auto found = contents_.branches.find(group);
    if (found == contents_.branches.end()) {
        return fail(Errc::kNotFound, "there is no partition " + to_string(group));
    }
    if (is_dropping(found->second)) {
        return fail(Errc::kInvalid, name_of_branch(*this, found->second) + " is being dropped");
    }
    return &found->second;
}

Result<void> State::check_place(const PlaceReplica& command, const Branch& branch) const {
    const std::string name = name_of_branch(*this, branch);
    const std::uint64_t factor = replicas_wanted(branch);
    if (branch.change != command.expected_change) {
        return fail(Errc::kInvalid, "{} is at change {}, not {}: plan again", name, branch.change,
                    command.expected_change);
    }
    if (command.add == kNoNode && command.remove == raft::kNobody) {
        return fail(Errc::kInvalid, "nothing to add and nothing to remove");
    }
    if (must_span(*this, branch)) {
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
        const Member* member = find(command.add);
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
                        to_string(command.add), cluster().regions.at(branch.region).name, name);
        }
        if (must_leave_first(cluster(), branch, command.add) &&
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

Result<Answer> State::run(const PlaceReplica& command) {
    Branch& branch = *TRY(live_branch(command.group));
    if (is_repeated(command, branch)) {
        return Answer{
            .replica = command.add == kNoNode ? raft::kNobody : wanted_on(branch, command.add),
            .number = branch.change};
    }
    TRY(check_place(command, branch));
    Answer answer{.changed = true, .number = ++branch.change};
    if (command.remove != raft::kNobody) {
        set_gone(branch, command.remove);
    }
    if (command.add != kNoNode) {
        answer.replica = keep_or_add_replica(command.group, branch, command.add);
    }
    return answer;
}

Result<Answer> State::run(const PreferLeader& command) {
    Branch& branch = *TRY(live_branch(command.group));
    const auto found = branch.replicas.find(command.replica);
    if (command.replica != raft::kNobody &&
        (found == branch.replicas.end() || !found->second.is_wanted())) {
        return fail(Errc::kInvalid, "replica {} of {} does not exist, so it cannot lead",
                    command.replica, name_of_branch(*this, branch));
    }
    const bool changed = std::exchange(branch.preferred_leader, command.replica) != command.replica;
    return Answer{.changed = changed};
}

}  // namespace distkv::directory
