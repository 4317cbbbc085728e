#include "node/clients/saga_resumer.h"

#include <set>
#include <utility>

#include "world/deadline.h"
#include "world/scope.h"
#include "world/signal.h"

namespace distkv::node {

using base::GroupId;
using world::Task;

namespace {

constexpr time::Duration kFindSagasEvery = std::chrono::seconds(1);
constexpr time::Duration kFindSagasTimeout = std::chrono::seconds(5);  // For a page.
constexpr std::size_t kResumedAtOnceMax = 256;

std::vector<GroupId> homes_with_sagas(const Running& node) {
    std::vector<GroupId> homes;
    for (const auto& [group, machine] : node.store.machines()) {
        if (machine->now().counts.sagas > 0 && machine->now().state.is_home() &&
            !machine->now().state.is_active()) {
            if (const auto* const here = node.host.find(group); here && here->is_leader()) {
                homes.push_back(group);
            }
        }
    }
    return homes;
}

class SagaResumer {
public:
    explicit SagaResumer(Running& node) : node_(node) {}

    // It scans the replica here. The coordinator would ask later partitions too, and wake them.
    Task<base::Result<void>> look_at(GroupId group) {
        const partition::GroupState state =
            CO_TRY(node_.partitions.replicas.here(group)).machine.now().state;
        model::Scan scan{.context = {.keyspace = state.keyspace, .level = model::Level::kEventual},
                         .policy_version = state.policy_version,
                         .keys_min = kResumedAtOnceMax,
                         .hidden = model::Hidden::kRunningSaga};
        for (std::optional next = model::ScanPlace::at(state.slots.from); next;) {
            scan.from = *next;
            const model::ScanPage page = CO_TRY(co_await world::with_deadline(
                node_.world.scheduler(), node_.world.mono_now() + kFindSagasTimeout,
                node_.partitions.reads.scan(group, scan)));
            for (const model::ScannedKey& each : page.keys) {
                while (busy_.size() >= kResumedAtOnceMax) {
                    co_await ended_.wait();
                }
                if (Name name(state.keyspace, model::name_in(each.key));
                    busy_.insert(name).second) {
                    tasks_.spawn("resume_saga", resume(std::move(name)));
                }
            }
            next = page.next;
        }
        co_return base::Result<void>();
    }

private:
    using Name = std::pair<model::KeyspaceId, base::Bytes>;

    Task<void> resume(Name name) {
        model::Context context{.keyspace = name.first, .client = {.name = "saga"}};
        co_await node_.service.sagas().resume(context, name.second);
        busy_.erase(name);
        ended_.wake_all();
    }

    Running& node_;
    std::set<Name> busy_;
    world::Signal ended_{node_.world.scheduler()};
    world::Scope tasks_{node_.world.scheduler()};  // Last, so its tasks end first.
};

}  // namespace

Task<void> resume_sagas(Running& node) {
    SagaResumer resumer(node);
    for (;;) {
        co_await node.world.sleep_for(kFindSagasEvery);
        for (const GroupId group : homes_with_sagas(node)) {
            static_cast<void>(co_await resumer.look_at(group));  // The next round tries again.
        }
    }
}

std::int64_t running_sagas(const Running& node) {
    std::int64_t sagas = 0;
    for (const GroupId group : homes_with_sagas(node)) {
        sagas += node.store.find(group)->now().counts.sagas;
    }
    return sagas;
}

}  // namespace distkv::node
