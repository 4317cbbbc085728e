// Checks that a destroyed replica never returns, and that in the end the cluster is as the
// directory wants it: every group has its replicas and one leader, and every branch has caught up.

#include "directory/branch.h"
#include "directory/global.h"
#include "time/text.h"
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

constexpr Duration kAgeMax = 5s;  // Of a branch, when all is well.
constexpr Duration kFoundedWithin = 5s;

// Describes the replicas as the directory lists them.
std::string replicas_of(const directory::Branch& branch) {
    std::string text;
    for (const auto& [id, replica] : branch.replicas) {
        text += fmt::format(" {} on node {} (role {}{}{}{})", id, replica.node,
                            static_cast<int>(replica.role), replica.is_wanted() ? ", wanted" : "",
                            replica.lost ? ", lost" : "", replica.destroyed ? ", destroyed" : "");
    }
    return text;
}

class Placement final : public Workload {
public:
    using Workload::Workload;

    void configure(NodeId node, node::AssemblyOptions& options) override {
        options.watch.created = [this, node](GroupId group, raft::ReplicaId replica) {
            ++created_;
            if (gone_.contains({group, replica})) {
                bed_.violate(fmt::format(
                    "node {} created replica {} of group {} again after it was destroyed", node,
                    replica, group));
            }
        };
        options.watch.destroyed = [this](GroupId group, raft::ReplicaId replica) {
            destroyed_ += gone_.insert({group, replica}).second ? 1 : 0;
        };
    }

    void check_settled(const node::Running& leader) override {
        const directory::State& state = leader.directory.state();
        for (const auto& [node, member] : state.contents().members) {
            if (!member.is_removed() && member.state != directory::MemberState::kServing) {
                bed_.miss(fmt::format("node {} is not active", node));
            }
        }
        const Hlc now = Hlc::at(leader.world.wall_now());
        for (const auto& [group, branch] : state.contents().branches) {
            // The rebuild of a view may drop one keyspace and create another as the run ends.
            const directory::Keyspace& keyspace = *state.find(branch.keyspace);
            if (keyspace.state == directory::KeyspaceState::kDropping ||
                (!keyspace.view.empty() && keyspace.created.ahead_by(kFoundedWithin) > now) ||
                bed_.is_lost(branch) ||
                (!branch.is_home() && bed_.is_lost(*state.find(branch.follows)))) {
                continue;
            }
            check_group(state, group, branch);
            if (run_.branches && !directory::must_span(state, branch)) {
                check_branch(state, group, branch);
            }
        }
    }

private:
    void check_group(const directory::State& state, GroupId group,
                     const directory::Branch& branch) {
        // An outgoing replica stays if its successor has died and every other node already has a
        // replica.
        const bool has_no_target =
            std::ranges::all_of(state.contents().members, [&](const auto& at) {
                return at.second.is_removed() || directory::holds_any(branch, at.first) ||
                       (branch.region != directory::RegionId{} &&
                        branch.region != at.second.region);
            });
        // A dead node destroys the replicas that healing has replaced only when it returns.
        const auto size = static_cast<std::size_t>(
            std::ranges::count_if(std::views::values(branch.replicas), [&](const auto& replica) {
                return replica.is_wanted() || replica.role != directory::Role::kNone ||
                       !bed_.facts.heals || !bed_.dead().contains(replica.node);
            }));
        // A keyspace cannot become global while one of its regions is gone.
        const bool has_its_size =
            directory::must_span(state, branch)
                ? size == state.replicas_wanted(branch) ||
                      (branch.region != directory::RegionId{} && !bed_.dead().empty())
                : size == bed_.layout.replicas;
        if ((directory::is_changing(branch) && !has_no_target) || !has_its_size) {
            bed_.miss(fmt::format("group {} is still changing:{}", group, replicas_of(branch)));
        }
        std::set<NodeId> nodes;
        for (const auto& [id, replica] : branch.replicas) {
            if (replica.is_wanted() && !nodes.insert(replica.node).second) {
                bed_.violate(
                    fmt::format("group {} has two replicas on node {}", group, replica.node));
            }
        }
        const auto leaders = std::ranges::count_if(bed_.reactors, [&](const auto& at) {
            const multiraft::GroupView* here = at.second->host.find(group);
            return here != nullptr && here->is_leader();
        });
        if (leaders != 1) {
            bed_.miss(fmt::format("group {} has {} leaders", group, leaders));
        }
    }

    void check_branch(const directory::State& state, GroupId group,
                      const directory::Branch& branch) {
        if (branch.region == directory::RegionId{}) {
            bed_.miss(fmt::format("group {} is in no region yet", group));
            return;
        }
        const std::string& region = state.cluster().regions.at(branch.region).name;
        for (const auto& [id, replica] : branch.replicas) {
            if (replica.is_wanted() && bed_.layout.regions.at(replica.node) != region) {
                bed_.miss(fmt::format("group {} is in {}, but has a replica on node {}", group,
                                      region, replica.node));
            }
        }
        // An active branch is only as current as its news of the other regions.
        if (branch.is_home() ||
            (state.find(branch.keyspace)->has_active() && !bed_.is_all_healed())) {
            return;
        }
        std::optional<Duration> age;
        for (const auto& [node, running] : bed_.reactors) {
            age = age ? age : running->partitions.replicas.age_of(group);
        }
        if (!age || *age > kAgeMax) {
            bed_.miss(fmt::format("group {} in {} has not caught up: its lag is {}", group, region,
                                  age ? time::to_text(*age) : "unknown"));
        }
    }

    std::set<std::pair<GroupId, raft::ReplicaId>> gone_;
    std::uint64_t& created_ = bed_.counter("replicas created");
    std::uint64_t& destroyed_ = bed_.counter("replicas destroyed");
};

}  // namespace

std::unique_ptr<Workload> make_placement(Testbed& bed) {
    return std::make_unique<Placement>(bed);
}

}  // namespace distkv::workloads
