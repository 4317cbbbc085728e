// Reports from groups and nodes. Most come more than once, and some come late.

#include "directory/branch.h"
#include "directory/state.h"

namespace distkv::directory {

namespace {

bool is_older(const ReportMembers& command, const Branch& branch) {
    if (command.index == branch.reported_index) {
        return command.change <= branch.reported_change;
    }
    return command.index < branch.reported_index && !MUTANT(directory_report_goes_back);
}

std::string name_of_replica(ReplicaId replica, GroupId group) {
    return fmt::format("replica {} of partition {}", replica, group);
}

// Answers a report about an id that is not in the directory: erased long ago, or never issued.
template <class Tag>
Result<Answer> absent(base::Id<Tag> id, base::Id<Tag> next, const std::string& name) {
    if (id.value == 0 || id >= next) {
        return fail(Errc::kNotFound, name + " never existed");
    }
    return Answer{};
}

}  // namespace

Result<void> State::check_report(const ReportMembers& command, const Branch& branch) const {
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

Result<Answer> State::run(const ReportMembers& command) {
    const auto found = contents_.branches.find(command.group);
    if (found == contents_.branches.end()) {
        return absent(command.group, cluster().next_group, "partition " + to_string(command.group));
    }
    Branch& branch = found->second;
    if (is_dropping(branch) || is_older(command, branch)) {
        return Answer{};
    }
    TRY(check_report(command, branch));
    for (auto& [id, replica] : branch.replicas) {
        const auto reported = command.roles.find(id);
        replica.role = reported == command.roles.end() ? Role::kNone : reported->second;
    }
    CHECK(command.index >= branch.reported_index || MUTANT(directory_report_goes_back));
    branch.reported_index = command.index;
    branch.reported_change = command.change;
    settle(command.group);
    return Answer{.changed = true};
}

Result<Answer> State::run(const ReplicaGone& command) {
    const auto found = contents_.branches.find(command.group);
    if (found == contents_.branches.end()) {
        return absent(command.group, cluster().next_group, "partition " + to_string(command.group));
    }
    Branch& branch = found->second;
    const std::string name = name_of_replica(command.replica, command.group);
    const auto there = branch.replicas.find(command.replica);
    if (there == branch.replicas.end()) {
        return absent(command.replica, cluster().next_replica, name);
    }
    Replica& replica = there->second;
    if (replica.node != command.node) {
        return fail(Errc::kInvalid, "{} is on node {}, not {}", name, replica.node, command.node);
    }
    if (replica.is_wanted()) {
        return fail(Errc::kInvalid,
                    name + " is still wanted: if it was destroyed, report it as lost");
    }
    if (replica.destroyed) {
        return Answer{};
    }
    // A lost replica is already destroyed, whatever has happened to the others since.
    if (!replica.lost && !may_destroy(*find(branch.keyspace), branch, replica)) {
        return fail(Errc::kRetry, name +
                                      " may still be a member of its group: wait until the "
                                      "leader has reported that it is not");
    }
    replica.destroyed = true;
    settle(command.group);
    return Answer{.changed = true};
}

Result<Answer> State::run(const ReplicaLost& command) {
    if (command.group == kDirectoryGroup) {
        return lose_of_directory(command);
    }
    const auto found = contents_.branches.find(command.group);
    if (found == contents_.branches.end()) {
        return absent(command.group, cluster().next_group, "partition " + to_string(command.group));
    }
    Branch& branch = found->second;
    const std::string name = name_of_replica(command.replica, command.group);
    const auto there = branch.replicas.find(command.replica);
    if (there == branch.replicas.end()) {
        return absent(command.replica, cluster().next_replica, name);
    }
    Replica& replica = there->second;
    if (replica.node != command.node) {
        return fail(Errc::kInvalid, "{} is on node {}, not {}", name, replica.node, command.node);
    }
    if (replica.lost) {
        return Answer{.replica = wanted_on(branch, command.node), .number = branch.change};
    }
    if (branch.replicas.size() >= kReplicasMax) {
        return fail(Errc::kRetry,
                    "partition {} has {} replicas that are being added "
                    "or removed: wait until some are done",
                    command.group, kReplicasMax);
    }
    replica.lost = true;
    Answer answer{.changed = true};
    if (replica.is_wanted()) {
        ++branch.change;
        set_gone(branch, command.replica);
        if (!has_lost_majority(branch)) {
            answer.replica = add_replica(command.group, branch, command.node);
        }
    }
    answer.number = branch.change;
    return answer;
}

// The commit of this command proves that the directory has a majority without the lost replica.
Result<Answer> State::lose_of_directory(const ReplicaLost& command) {
    Member& member = *TRY(member_at(command.node));
    if (command.replica > member.directory_replica) {
        return fail(Errc::kNotFound, name_of_replica(command.replica, command.group) +
                                         " has never been on node " + to_string(command.node));
    }
    if (command.replica < member.directory_replica) {
        return Answer{.replica = member.directory_replica};
    }
    member.directory_replica = take_replica();
    return Answer{.changed = true, .replica = member.directory_replica};
}

}  // namespace distkv::directory
