// The nodes of a region lose their disks for ever, one after the other. Spares with empty disks may
// then join as new nodes. The checks are:
//
//  - In the end the directory's voters are those that it wants, and no dead one could be replaced.
//  - A region whose nodes were replaced has its copy again, if the home has survived.

#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

constexpr Duration kReplacedWithin = 12s;  // After the last death.

const raft::Membership* voters_at(const node::Running& running) {
    const multiraft::GroupView* const group = running.host.find(directory::kDirectoryGroup);
    return group == nullptr || !group->is_leader() ? nullptr : &group->core.membership();
}

class RegionLoss final : public Workload {
public:
    explicit RegionLoss(Testbed& bed) : Workload(bed) {
        if (!bed.layout.doomed.empty()) {
            bed.after(run_.length / 4 + up_to(bed.losses_rng, run_.length / 6),
                      [this] { lose_region(); });
        }
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("remove dead nodes", remove_dead_nodes(running));
    }

    void check_settled(const node::Running& leader) override {
        check_voters(leader);
        const directory::State& state = leader.directory.state();
        for (const auto& [group, branch] : state.contents().branches) {
            const directory::Branch* home = branch.is_home() ? nullptr : state.find(branch.follows);
            if (bed_.may_spares_join() && home != nullptr && bed_.is_lost(branch) &&
                !bed_.is_lost(*home)) {
                bed_.miss(fmt::format("group {} has lost its disks and is not rebuilt", group));
            }
        }
    }

private:
    // Waits for a moment at which the directory can do without the region.
    void lose_region() {
        if (!bed_.dead().empty() || bed_.now() > run_.length / 2) {
            return;
        }
        const std::set<NodeId> victims(bed_.layout.doomed.begin(), bed_.layout.doomed.end());
        const bool keeps_quorum = std::ranges::any_of(bed_.up, [&](const auto& at) {
            const raft::Membership* const voters = voters_at(*at.second);
            return voters != nullptr && voters->is_quorum([&](raft::ReplicaId id) {
                const auto where =
                    at.second->directory.addresses().address_of(directory::kDirectoryGroup, id);
                return where && !victims.contains(where->node);
            });
        });
        if (!keeps_quorum || bed_.joined.size() < run_.nodes) {
            bed_.after(1s, [this] { lose_region(); });
            return;
        }
        ++disasters_;
        const auto lose_disk = [this](NodeId node) {
            bed_.log_disaster({node}, "have lost their disks");
            bed_.bury(node);
        };
        const Duration last = bed_.now() + bed_.in_turn(victims, lose_disk);
        if (bed_.layout.replaces_doomed) {
            bed_.facts.spares_join_at = last + up_to(bed_.losses_rng, kReplacedWithin);
            removal_at_ = last + up_to(bed_.losses_rng, kReplacedWithin);
        }
    }

    // The operator removes the dead nodes, before or after the new ones have joined.
    Task<void> remove_dead_nodes(node::Running& running) {
        for (; bed_.layout.replaces_doomed; co_await running.world.sleep_for(500ms)) {
            const auto dead = std::ranges::find_if(bed_.dead(), [&running](NodeId node) {
                const directory::Member* const member = running.directory.state().find(node);
                return member != nullptr && !member->is_removed();
            });
            const bool is_due = dead != bed_.dead().end() && bed_.now() > removal_at_ &&
                                running.directory.leads_in_term() != 0;
            if (is_due &&
                co_await submit(running, directory::Remove{.node = *dead, .forced = true}, 3s)) {
                ++removed_;
            }
        }
    }

    void check_voters(const node::Running& leader) {
        const raft::Membership& group = *voters_at(leader);
        const auto& members = leader.directory.state().contents().members;
        std::map<directory::RegionId, std::size_t> votes;
        for (const auto& [node, member] : members) {
            votes[member.region] += member.directory_voter ? 1 : 0;
            if (member.directory_voter != group.is_voter(member.directory_replica)) {
                bed_.miss(fmt::format(
                    "the directory and its Raft group disagree on whether node {} votes", node));
            }
        }
        for (const NodeId dead : bed_.dead()) {
            for (const auto& [node, member] : members) {
                // No region may get half of the votes.
                const bool has_room = member.region == members.at(dead).region ||
                                      votes[member.region] < group.voters.size() / 2;
                if (members.at(dead).directory_voter && !member.directory_voter && has_room &&
                    !bed_.dead().contains(node)) {
                    bed_.miss(fmt::format("dead node {} is still a voter; node {} could replace it",
                                          dead, node));
                }
            }
        }
    }

    Duration removal_at_ = Duration::max();
    std::uint64_t& disasters_ = bed_.counter("disasters");
    std::uint64_t& removed_ = bed_.counter("dead nodes removed");
};

}  // namespace

std::unique_ptr<Workload> make_region_loss(Testbed& bed) {
    return std::make_unique<RegionLoss>(bed);
}

}  // namespace distkv::workloads
