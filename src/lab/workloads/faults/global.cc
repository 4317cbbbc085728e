// An operator makes the default keyspace global, changes its voters and its first region, and makes
// it primary again, also before the last change has ended. The checks are:
//
//  - A global group survives the loss of any region, at every moment.
//  - In the end every partition has the wanted mode.
#include "directory/global.h"

#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

class Global final : public Workload {
public:
    explicit Global(Testbed& bed) : Workload(bed) {
        bed.on.home_leader.emplace_back(
            [this](node::Running& running, GroupId group, const partition::Record& record) {
                if (record.state.keyspace == kDefaultKeyspace) {
                    check_voters(running, group, record.state);
                }
            });
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("global", change(running));
    }

    void check_settled(const node::Running& leader) override {
        if (bed_.dead().empty() &&
            directory::changing_partitions(leader.directory.state(), kDefaultKeyspace) > 0) {
            bed_.miss("not all partitions have the mode of their keyspace");
        }
    }

private:
    // What a group's leader has seen last.
    struct Seen {
        raft::Membership members;
        bool is_global = false;
    };

    bool survives_any_region(node::Running& running, GroupId group,
                             const raft::Membership& members) const {
        return std::ranges::all_of(run_.regions, [&](std::string_view dead) {
            return members.is_quorum([&](raft::ReplicaId id) {
                const auto at = running.directory.addresses().address_of(group, id);
                return !at || bed_.layout.regions.at(at->node) != dead;
            });
        });
    }

    // The voter on a removed node protects nothing, so it may go before its successor comes.
    static bool has_dropped_a_lost_voter(node::Running& running, const raft::Membership& members) {
        return members.voters.size() == 2 &&
               std::ranges::any_of(running.directory.state().contents().members,
                                   [](const auto& at) { return at.second.is_removed(); });
    }

    void check_voters(node::Running& running, GroupId group, const partition::GroupState& state) {
        const raft::Membership& members = running.host.find(group)->core.membership();
        Seen& seen = seen_[{running.world.node(), group}];
        if (seen.members == members && seen.is_global == state.is_global) {
            return;
        }
        became_global_ += state.is_global && !seen.is_global ? 1 : 0;
        seen.members = members;
        seen.is_global = state.is_global;
        if (state.is_global && !survives_any_region(running, group, members) &&
            !has_dropped_a_lost_voter(running, members)) {
            bed_.violate(fmt::format("global group {} would not survive each region: {}", group,
                                     to_string(members)));
        }
    }

    Task<void> change(node::Running& running) {
        base::Rng& rng = running.world.rng();
        for (; bed_.now() < run_.length * 3 / 5;
             co_await running.world.sleep_for(1s + up_to(rng, 16s))) {
            const directory::Keyspace* const keyspace =
                running.directory.state().find(kDefaultKeyspace);
            if (keyspace == nullptr || running.directory.leads_in_term() == 0) {
                continue;
            }
            directory::SetPolicy command{kDefaultKeyspace, keyspace->policy_version, *keyspace};
            directory::Policy& policy = command.policy;
            if (!keyspace->is_global()) {
                policy.mode_setting = directory::Global{keyspace->regions};
                policy.protection = {.acknowledge = directory::Acknowledge::kSync};
                policy.versions_behind = 0;
            } else if (const std::uint64_t choice = rng.below(3); choice == 0) {
                policy.mode_setting = directory::Primary{};
                policy.protection = bed_.facts.protection;
                policy.replication_factor = factor_;
            } else if (choice == 1) {
                auto& span = std::get<directory::Global>(policy.mode_setting).span;
                std::ranges::rotate(span, span.begin() + 1);
            } else {
                policy.replication_factor = policy.replication_factor == 5 ? factor_ : 5;
            }
            factor_ = keyspace->is_global() ? factor_ : keyspace->replication_factor;
            changes_ += co_await submit(running, std::move(command), 3s) ? 1 : 0;
        }
    }

    std::map<std::pair<NodeId, GroupId>, Seen> seen_;
    std::uint64_t factor_ = 3;  // That of the keyspace while it is primary.
    std::uint64_t& changes_ = bed_.counter("changes of a global keyspace");
    std::uint64_t& became_global_ = bed_.counter("leaders of global groups");
};

}  // namespace

std::unique_ptr<Workload> make_global(Testbed& bed) {
    return std::make_unique<Global>(bed);
}

}  // namespace distkv::workloads
