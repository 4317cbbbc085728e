// A group that this reactor leads, and the functions that act for it.
//
// The reconciler runs lead() for each such group a few times a second, and never twice at once.
// These functions keep nothing that must outlast the leader: the directory and the group's log say
// which step comes next. The replica may lose the lead whenever a function waits, so it asks
// as_leader() or home_state() again afterwards.
#pragma once

#include "control/probes/probes.h"

namespace distkv::control {

// Returns the progress of a branch that follows a group led here.
using FollowerProgress = std::function<std::optional<partition::Progress>(GroupId follower)>;

// No home is sealed while a branch that it must wait for lags by more than this.
inline constexpr Duration kKeepsUpWithin = std::chrono::seconds(1);
inline constexpr Duration kReconcileTimeout = std::chrono::seconds(3);

struct LedGroup : Parts {
    [[nodiscard]] MonoTime now() const { return world.mono_now(); }
    [[nodiscard]] const directory::State& directory() const { return client.state(); }
    // Each of these two returns null if the group is gone.
    [[nodiscard]] const directory::Branch* branch() const { return client.state().find(id); }
    [[nodiscard]] const partition::StoreMachine* machine() const {
        return partitions.replicas.store().find(id);
    }
    // Returns null unless the replica still leads in `term`.
    [[nodiscard]] const multiraft::GroupView* as_leader() const;
    // Returns null unless it still leads, and it and the directory agree that it is the home.
    [[nodiscard]] const partition::GroupState* home_state() const;

    // Whether the follower has all that the group has committed.
    [[nodiscard]] bool is_level(GroupId follower) const;
    // Whether it has caught up once, and now lags by at most kKeepsUpWithin.
    [[nodiscard]] bool keeps_up(GroupId follower) const;

    Task<Result<void>> submit(directory::Command command) const {
        return client.submit_within(kReconcileTimeout, std::move(command));
    }

    const FollowerProgress& progress_of;
    GroupId id;
    std::uint64_t term = 0;
    std::uint64_t life = 0;
    // The copy's life at the last linearizable read in this term; 0: no such read yet.
    std::uint64_t read_in_life = 0;
    raft::Membership membership = {};  // The last that was logged.
    bool busy = false;                 // A task is reconciling the group.
    bool has_logged_outdated = false;  // It has logged that the home is outdated.
    bool has_reported_loss = false;    // The directory knows that it lacks its inheritance.
    MonoTime move_again{};             // The earliest retry of a move or a change of mode.
    // The standbys of that epoch and version stand in the log at or before this index.
    std::pair<std::uint64_t, std::uint64_t> standbys = {};
    std::uint64_t standbys_index = 0;
};

// Whether the group has reported voters that this replica has forgotten, on an old disk. Raft will
// notice that when one of them calls. Until then the replica must not take a policy that trusts
// them, such as the global mode, which would let it acknowledge writes alone.
[[nodiscard]] bool has_forgotten_voters(const directory::State& state,
                                        const multiraft::GroupView& here);

// One round of all that the leader of that term does (lead.cc).
Task<Result<void>> lead(LedGroup& led, std::uint64_t term);

// Logs the directory's view of the branch in the group's own log, unless that has it already.
Task<Result<void>> configure(LedGroup& led);
Task<Result<void>> configure_if_led(LedGroup& led);

// The steps of a home (failover/move_home.cc, split.cc and change_mode.cc).
Task<Result<void>> reconcile_home(LedGroup& led);
[[nodiscard]] bool lacks_inheritance(LedGroup& led);
Task<Result<void>> report_lost_inheritance(LedGroup& led);
Task<Result<void>> resign(LedGroup& led);
Task<Result<void>> split(LedGroup& led);
Task<Result<void>> seal_for_new_mode(LedGroup& led);
Task<Result<void>> change_mode(LedGroup& led);

}  // namespace distkv::control
