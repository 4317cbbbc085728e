// Reconciles a node's replicas. It creates and destroys them as the directory says
// (directory/duty.h). As a group's leader, it moves the group to the wanted membership and reports
// the progress (directory/next_change.h). This class must obey the rules in those two headers.
#pragma once

#include "control/probes/probes.h"
#include "control/reconcile/better_leader.h"
#include "directory/duty.h"
#include "partition/partitions.h"
#include "world/scope.h"

namespace distkv::control {

// Tells an observer, such as a simulator, that a replica was created or destroyed on this node.
struct ReconcilerWatch {
    std::function<void(GroupId, raft::ReplicaId)> created = [](GroupId, raft::ReplicaId) {};
    std::function<void(GroupId, raft::ReplicaId)> destroyed = [](GroupId, raft::ReplicaId) {};
};

// Returns the progress of a branch that follows a group led here.
using FollowerPlaces = std::function<std::optional<partition::Progress>(GroupId follower)>;

// Whether a replica with that state may have writes of an active region that was dropped. The
// reconciler leaves such a replica to orphans/active/dropped.h, which destroys it. After a crash
// the state may be older than the log.
[[nodiscard]] bool may_have_orphans(const directory::State& directory, GroupId group,
                                    const partition::GroupState& state);

// Whether the group has reported voters that this replica has forgotten, on an old disk. Raft will
// notice that when one of them calls. Until then the replica must not take a policy that trusts
// them, such as the global mode, which would let it acknowledge writes alone.
[[nodiscard]] bool has_forgotten_voters(const directory::State& state,
                                        const multiraft::GroupView& here);

class Reconciler {
public:
    Reconciler(World& world, multiraft::Host& host, partition::Store& store,
               partition::Partitions& partitions, DirectoryClient& client, const Probes& probes,
               clock::DurableClock& clock, FollowerPlaces place_of, ReconcilerWatch watch);

    // Runs until it is cancelled. Acts whenever the directory changes, and periodically.
    Task<void> run();

private:
    // The state kept for a group while this node leads it.
    struct LedGroup {
        std::uint64_t term = 0;
        std::uint64_t life = 0;
        // The copy's life at the last linearizable read in this term; 0: no such read yet.
        std::uint64_t read_in_life = 0;
        raft::Membership membership;       // The last that was logged.
        bool busy = false;                 // A task is reconciling the group.
        bool has_logged_outdated = false;  // It has logged that the home is outdated.
        bool has_reported_loss = false;    // The directory knows that it lacks its inheritance.
        MonoTime move_again{};             // The earliest retry of a move or a change of mode.
        // The standbys of that epoch and version stand in the log at or before this index.
        std::pair<std::uint64_t, std::uint64_t> standbys;
        std::uint64_t standbys_index = 0;
    };

    // reconciler.cc: what is on this node
    Task<void> do_duties();
    Task<Result<void>> fulfil(directory::Duty duty);
    Task<Result<void>> create(directory::Duty duty);
    Task<Result<void>> destroy(directory::Duty duty);
    Task<Result<void>> report_lost(GroupId group);
    Task<void> sweep();
    [[nodiscard]] bool is_lost(GroupId group) const;
    Task<Result<directory::Answer>> submit(directory::Command command);

    // lead.cc: what this node leads
    void reconcile_led_groups();
    Task<void> reconcile(GroupId group);
    Task<Result<void>> lead(GroupId group, std::uint64_t term);
    Task<Result<void>> lead_partition(GroupId group, std::uint64_t term);
    Task<Result<void>> lead_directory(std::uint64_t term);
    Task<Result<void>> configure(GroupId group);
    // move_home.cc
    Task<Result<void>> reconcile_home(GroupId group, std::uint64_t term);
    [[nodiscard]] bool lacks_inheritance(GroupId group) const;
    Task<Result<void>> report_lost_inheritance(GroupId group);
    Task<Result<void>> resign(GroupId group, std::uint64_t term);
    [[nodiscard]] std::optional<GroupId> next_home(GroupId group) const;
    Task<Result<void>> move_home(GroupId group, std::uint64_t term);
    Task<Result<void>> hand_home_over(GroupId group, GroupId to, std::uint64_t term);
    Task<Result<void>> reconcile_standbys(GroupId group, std::uint64_t term);
    [[nodiscard]] const partition::GroupState* home_state(GroupId group, std::uint64_t term) const;

    // split.cc
    Task<Result<void>> split(GroupId group, std::uint64_t term);
    [[nodiscard]] directory::SplitTrouble trouble_of_split(GroupId group);
    [[nodiscard]] bool is_ready_to_split(GroupId group);
    Task<directory::SplitTrouble> seal_for_split(GroupId group, std::uint64_t term);
    Task<std::optional<directory::Split>> await_whole_log(GroupId group, std::uint64_t term);

    // change_mode.cc
    Task<Result<void>> seal_for_new_mode(GroupId group, std::uint64_t term);
    Task<Result<void>> change_mode(GroupId group, std::uint64_t term);
    [[nodiscard]] bool is_nearly_level(GroupId group);
    [[nodiscard]] std::optional<directory::ChangeMode> new_mode_of(GroupId group);

    Task<Result<void>> change(GroupId group, std::optional<raft::Change> next);
    Task<Result<void>> report(GroupId group, std::uint64_t term);
    [[nodiscard]] const multiraft::GroupView* led(GroupId group, std::uint64_t term) const;
    raft::ReplicaId successor_of(const multiraft::GroupView& group);
    Task<Result<bool>> hand_to_better(GroupId group);
    [[nodiscard]] Leadership leadership(const multiraft::GroupView& group) const;
    [[nodiscard]] bool may_take_over(const multiraft::GroupView& group, raft::ReplicaId id) const;
    // Whether the node is active, and reports no Condition.
    [[nodiscard]] bool may_lead(NodeId node) const;

    World& world_;
    multiraft::Host& host_;
    partition::Store& store_;
    partition::Partitions& partitions_;
    DirectoryClient& client_;
    const Probes& probes_;
    clock::DurableClock& clock_;
    FollowerPlaces place_of_;
    ReconcilerWatch watch_;
    std::map<GroupId, LedGroup> led_groups_;
    world::Scope tasks_;  // Declared last, so its tasks end before the members they use.
};

}  // namespace distkv::control
