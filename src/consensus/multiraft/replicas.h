// Starts, creates, restarts and destroys the replicas of a host.
//
// A start finishes the intents, then reads each group's log. The replica is then whole, or knows
// which entries it has lost, or may have forgotten a promise. In that case it is lost: it does not
// start, and can only be destroyed.
#pragma once

#include "multiraft/fwd.h"
#include "multiraft/host.h"

namespace distkv::multiraft {

class Replicas {
public:
    struct PerGroup {
        bool has_unrecorded_damage = false;  // Its next write records which entries it has lost.
    };

    // Restarts run in `tasks`, because they outlive their group.
    Replicas(Context& host, Loop& loop, Sleep& sleep, Snapshots& snapshots, world::Scope& tasks)
        : host_(host), loop_(loop), sleep_(sleep), snapshots_(snapshots), tasks_(tasks) {}

    Task<Result<void>> start_all();

    // See the functions of Host with the same names.
    Task<Result<void>> create(GroupSpec spec);
    Task<Result<void>> destroy(GroupId id);
    [[nodiscard]] std::vector<GroupId> leftovers() const;
    [[nodiscard]] const std::vector<LostReplica>& lost() const { return lost_; }

    // Freezes a replica whose log is damaged, and restarts it, so that it knows what it has lost.
    void restart(Group& group);
    // Restarts the groups in which the log has found damage by itself. Call it regularly.
    void restart_damaged();
    // A write of the group's core has become durable.
    void after_write(Group& group);

private:
    struct Found;

    Task<Result<void>> start(GroupId id);
    Task<Result<Found>> find_state(GroupId id);
    Task<Result<void>> finish_intent(GroupId id, Found& found);
    Task<Result<void>> close_holes(Found& found);
    Task<Result<void>> load_entries(Found& found);
    void add(Found found);
    void remove(Group& group, const std::string& why);
    Task<void> reopen(GroupId id, std::uint64_t life);
    Task<Result<void>> forget(GroupId id, Machine& machine);
    void lose(GroupId id, std::string why);
    void settle_damage();

    Context& host_;
    Loop& loop_;
    Sleep& sleep_;
    Snapshots& snapshots_;
    world::Scope& tasks_;
    std::vector<LostReplica> lost_;
    std::set<GroupId> in_transition_;  // Being created, restarted or destroyed.
    std::size_t unrecorded_ = 0;       // The groups with `has_unrecorded_damage`.
    std::size_t damage_seen_ = 0;      // How many of the log's reports of damage were looked at.
    std::uint64_t lives_ = 0;
};

}  // namespace distkv::multiraft
