#include "node/clients/saga_resumer.h"

#include "world/deadline.h"
#include "world/scope.h"
#include "world/signal.h"

namespace distkv::node {

namespace {

constexpr Duration kFindSagasEvery = std::chrono::seconds(1);
constexpr Duration kFindSagasTimeout = std::chrono::seconds(5);  // For a page.
constexpr std::size_t kResumedAtOnceMax = 256;
// Each failed turn of a parked saga makes the pause before the next one longer.
constexpr Duration kParkedPauseGrowsBy = std::chrono::milliseconds(500);
constexpr Duration kParkedPauseMax = std::chrono::seconds(30);

std::vector<GroupId> homes_with_sagas(const Running& node) {
    std::vector<GroupId> homes;
    for (const auto& [group, machine] : node.store.machines()) {
        if (machine->now().counts.sagas > 0 && machine->now().state.is_sole_home()) {
            if (const auto* const here = node.host.find(group); here && here->is_leader()) {
                homes.push_back(group);
            }
        }
    }
    return homes;
}

class SagaResumer {
public:
    explicit SagaResumer(Running& node) : node_(node) {
        tasks_.spawn("parked_sagas", retry_parked());
    }

    Task<void> look_at_all() {
        std::set<Name> found;
        for (const GroupId group : homes_with_sagas(node_)) {
            static_cast<void>(co_await look_at(group, found));  // The next round tries again.
        }
        std::erase_if(sagas_.parked,
                      [&found](const auto& each) { return !found.contains(each.first); });
        node_.probes.set_condition(control::Condition::kSagaIsParked, !sagas_.parked.empty());
    }

private:
    using Name = std::pair<KeyspaceId, Bytes>;

    // Scans the local replica directly. A scan through the coordinator would continue into the
    // following partitions, and wake them.
    Task<Result<void>> look_at(GroupId group, std::set<Name>& found) {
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
                Name name(state.keyspace, model::name_in(each.key));
                found.insert(name);
                if (!sagas_.parked.contains(name) && busy_.insert(name).second) {
                    tasks_.spawn("resume_saga", resume(std::move(name)));
                }
            }
            next = page.next;
        }
        co_return Result<void>();
    }

    // Parked sagas take turns, so their cost does not grow with their number.
    Task<void> retry_parked() {
        Duration pause = kFindSagasEvery;
        for (Name name;;) {
            if (sagas_.parked.empty()) {
                pause = kFindSagasEvery;
                co_await ended_.wait();
                continue;
            }
            const auto next = sagas_.parked.upper_bound(name);
            name = (next == sagas_.parked.end() ? sagas_.parked.begin() : next)->first;
            co_await resume(name);
            if (sagas_.parked.contains(name)) {
                co_await node_.world.sleep_for(pause);
                pause = std::min(pause + kParkedPauseGrowsBy, kParkedPauseMax);
            }
        }
    }

    Task<void> resume(Name name) {
        const directory::State& state = node_.directory.state();
        std::vector<std::string> keyspaces;
        for (const auto* its = state.find(name.first); its != nullptr;
             its = state.find(its->parent)) {
            keyspaces.push_back(its->name);
        }
        const service::SagaName saga = sagas_.name_of(name.second, keyspaces);
        model::Context context{.keyspace = name.first, .client = {.name = "saga"}};
        const ByteView why = co_await sagas_.resume(context, saga, sagas_.parked.contains(name));
        if (why.empty()) {
            sagas_.parked.erase(name);
        } else {
            sagas_.parked[name] = why;
        }
        busy_.erase(name);
        ended_.wake_all();
    }

    Running& node_;
    service::Sagas& sagas_ = node_.service.sagas();
    std::set<Name> busy_;
    world::Signal ended_{node_.world.scheduler()};
    world::Scope tasks_{node_.world.scheduler()};  // Last, so its tasks end first.
};

}  // namespace

Task<void> resume_sagas(Running& node) {
    SagaResumer resumer(node);
    for (;;) {
        co_await node.world.sleep_for(kFindSagasEvery);
        co_await resumer.look_at_all();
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
