// Reconciles a node's replicas. It creates and destroys them as the directory says
// (directory/duty.h). It must obey the rule in that header. It also starts a round of
// led_group.h for each group that the reactor leads.
#pragma once

#include "control/reconcile/led_group.h"
#include "directory/duty.h"

namespace distkv::control {

// Tells an observer, such as a simulator, that a replica was created or destroyed on this node.
struct ReconcilerWatch {
    std::function<void(GroupId, raft::ReplicaId)> created = [](GroupId, raft::ReplicaId) {};
    std::function<void(GroupId, raft::ReplicaId)> destroyed = [](GroupId, raft::ReplicaId) {};
};

// Whether a replica with that state may have writes of an active region that was dropped. The
// reconciler leaves such a replica to orphans/active/dropped.h, which destroys it. After a crash
// the state may be older than the log.
[[nodiscard]] bool may_have_orphans(const directory::State& directory, GroupId group,
                                    const partition::GroupState& state);

class Reconciler {
public:
    Reconciler(const Parts& parts, FollowerProgress progress_of, ReconcilerWatch watch)
        : parts_(parts), progress_of_(std::move(progress_of)), watch_(std::move(watch)) {}

    // Runs until it is cancelled. Acts whenever the directory changes, and periodically.
    Task<void> run();

private:
    Task<void> do_duties();
    Task<Result<void>> fulfil(directory::Duty duty);
    Task<Result<void>> create(directory::Duty duty);
    Task<Result<void>> destroy(directory::Duty duty);
    Task<Result<void>> report_lost(GroupId group);
    Task<Result<void>> report_lost(GroupId group, raft::ReplicaId replica);
    Task<void> sweep();
    [[nodiscard]] bool is_lost(GroupId group) const;

    LedGroup& led_group(GroupId group);
    void reconcile_led_groups();
    Task<void> reconcile(LedGroup& led);

    Parts parts_;
    World& world_ = parts_.world;
    multiraft::Host& host_ = parts_.host;
    DirectoryClient& client_ = parts_.client;
    FollowerProgress progress_of_;
    ReconcilerWatch watch_;
    std::map<GroupId, LedGroup> led_groups_;
    world::Scope tasks_{world_.scheduler()};  // Last, so its tasks end before the members they use.
};

}  // namespace distkv::control
