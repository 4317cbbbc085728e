// The directory while one command changes it. State::apply() makes the only editor, so all other
// code can only read. Private to the module.
//
// It has the few changes that commands are made of. They issue ids, and keep the index in step
// with the contents. Whether a change is allowed is for the command to check (commands.h).
#pragma once

#include "directory/state.h"

namespace distkv::directory {

class Editor : public State {
public:
    explicit Editor(State&& state) : State(std::move(state)) {}

    Contents& contents() { return contents_; }
    // Remove a branch from it before its region, its mode or its home changes, and add it again.
    BranchIndex& index() { return index_; }

    // It must exist.
    Keyspace& at(KeyspaceId keyspace) { return contents_.keyspaces.at(keyspace); }
    Branch& at(GroupId group) { return contents_.branches.at(group); }

    // These take the ids of a command, and refuse what is unknown, removed or being dropped.
    Result<Member*> member_at(NodeId node);
    Result<Keyspace*> keyspace_at(KeyspaceId id);
    Result<Branch*> live_branch(GroupId group);
    // Also refuses a branch that is not the home in that epoch.
    Result<Branch*> home_at(GroupId group, std::uint64_t epoch);

    ReplicaId take_replica();  // Issues the next id.
    ReplicaId add_replica(GroupId group, Branch& branch, NodeId node);
    // Wants the node's leaving replica again if may_stay_on() allows it, and else adds one.
    ReplicaId keep_or_add_replica(GroupId group, Branch& branch, NodeId node);
    // Founds a group whose first voters are on these nodes.
    GroupId add_branch(Branch branch, const std::vector<NodeId>& nodes);
    void forget_branch(GroupId group);
    void settle(GroupId group);
    // Gives all branches of the home's partition the next epoch, with `next` as their home. That
    // lifts their seals.
    void begin_epoch(GroupId home, GroupId next);
};

void set_gone(Branch& branch, ReplicaId id);
std::string name_of_branch(const State& state, const Branch& branch);

}  // namespace distkv::directory
