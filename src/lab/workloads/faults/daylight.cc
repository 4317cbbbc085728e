// An operator lets the sun move the home of the default keyspace, by a schedule or by load, and
// gives some of its partitions another home by tags. The other workloads judge what clients see.
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

class Daylight final : public Workload {
public:
    using Workload::Workload;

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("daylight", change(running));
    }

private:
    Task<void> change(node::Running& running) {
        base::Rng& rng = running.world.rng();
        for (;; co_await running.world.sleep_for(1s + up_to(rng, 12s))) {
            const directory::Keyspace* const keyspace =
                running.directory.state().find(kDefaultKeyspace);
            if (keyspace == nullptr || keyspace->places().size() < run_.regions.size() ||
                running.directory.leads_in_term() == 0) {
                continue;
            }
            moves_ += std::exchange(last_move_, keyspace->sun_moved) < keyspace->sun_moved ? 1 : 0;
            directory::SetPolicy command{kDefaultKeyspace, keyspace->policy_version, *keyspace};
            directory::Policy& policy = command.policy;
            const model::RegionId any = keyspace->places()[rng.below(keyspace->places().size())];
            policy.sun = {.patience_ms = 1000};
            policy.tags.clear();
            if (bed_.now() < run_.length * 3 / 5) {
                policy.sun.follows_load = rng.below(4) == 0;
                if (!policy.sun.follows_load) {
                    policy.sun.schedule[rng.below(directory::kMinutesOfDay)] = any;
                }
                if (rng.below(2) == 0 && !policy.is_global() &&
                    policy.protection.acknowledge != directory::Acknowledge::kAsync &&
                    policy.protection.failover != directory::FailoverRule::kAlways) {
                    policy.tags[std::to_string(rng.below(8))] = keyspace->places().back();
                }
            }
            if (policy != keyspace->policy()) {
                const bool has_tags = !policy.tags.empty();
                tags_ += co_await submit(running, std::move(command), 3s) && has_tags ? 1 : 0;
            }
        }
    }

    Hlc last_move_;
    std::uint64_t& moves_ = bed_.counter("moves by the sun");
    std::uint64_t& tags_ = bed_.counter("tags placed");
};

}  // namespace

std::unique_ptr<Workload> make_daylight(Testbed& bed) {
    return std::make_unique<Daylight>(bed);
}

}  // namespace distkv::workloads
