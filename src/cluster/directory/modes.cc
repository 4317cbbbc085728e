// How a partition changes between the modes primary and active (decision 42).

#include "directory/state.h"

namespace distkv::directory {

std::uint64_t State::policy_version_of(const Branch& branch) const {
    return contents_.keyspaces.at(branch.keyspace).policy_version + branch.own_versions();
}

std::vector<GroupId> State::others_of(GroupId home) const {
    std::vector<GroupId> others = peers_of(home);
    std::ranges::copy(followers_of(home), std::back_inserter(others));
    std::ranges::sort(others);
    return others;
}

Result<void> State::check_new_mode(const Keyspace& keyspace) {
    if (keyspace.regions.empty()) {
        return fail(Errc::kInvalid, "an active keyspace needs regions; set 'regions' first");
    }
    // A pause stops the stream in one mode, and the clients in the other.
    if (!keyspace.paused.empty()) {
        return fail(Errc::kInvalid, "a region of '{}' is paused; resume or drop it first",
                    keyspace.name);
    }
    return {};
}

Result<Branch*> State::changing_home(GroupId group, std::uint64_t epoch) {
    Branch* const home = TRY(home_at(group, epoch));
    if (home->mode == find(home->keyspace)->branch_mode() || home->deposed != Deposed::kNo) {
        return fail(Errc::kInvalid, "partition {} has its keyspace's mode, or is deposed", group);
    }
    TRY(check_new_mode(*find(home->keyspace)));
    return home;
}

Result<Answer> State::run(const SealPartition& command) {
    Branch& home = *TRY(changing_home(command.group, command.epoch));
    for (const GroupId peer : peers_of(command.group)) {
        contents_.branches.at(peer).is_sealed = true;
    }
    return Answer{.changed = !std::exchange(home.is_sealed, true)};
}

Result<Answer> State::run(const ChangeMode& command) {
    Branch& home = *TRY(changing_home(command.group, command.epoch));
    std::vector<GroupId> all = others_of(command.group);
    if (!home.is_sealed || command.level != all) {
        return fail(Errc::kInvalid,
                    "partition {} is not sealed, or has copies in other regions by now",
                    command.group);
    }
    all.push_back(command.group);
    for (const GroupId group : all) {
        forget(group, contents_.branches.at(group));
    }
    Keyspace& keyspace = contents_.keyspaces.at(home.keyspace);
    for (const GroupId group : all) {
        Branch& one = contents_.branches.at(group);
        one.mode = keyspace.branch_mode();
        ++one.mode_changes;
        one.after = command.after;
        // Active branches stamp their merges apart, so only the home has had that stamp.
        one.inherits = one.is_follower() ? Hlc{} : command.inherits;
        one.cut = {};
        one.standbys = {};
        index(group, one);
    }
    --keyspace.changing;
    begin_epoch(command.group, command.group);
    return Answer{.changed = true};
}

}  // namespace distkv::directory
