// An operator raises the number of partitions of any keyspace again and again, also before its last
// splits have ended. No other workload knows of that, because a split must change no answer.
//
// In the end the keyspaces must have grown, and each half must have counted its keys. The checker
// in checkers/audit.cc compares those counts with the rows.
#include "directory/splits.h"

#include "control/reconcile/growth.h"
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

constexpr std::uint64_t kGrownPartitionsMax = 8;

class Splits final : public Workload {
public:
    // An outbox of a few hundred bytes outlasts the healing, and drops a part of each burst of
    // replication batches. A split is then given up again and again, and the pause before its next
    // try doubles until it reaches beyond the run. So such outboxes end when the last split has
    // been asked for.
    explicit Splits(Testbed& bed) : Workload(bed) {
        bed.after(raises_until(), [&bed] {
            bed.planet.stage().weather.outbox_bytes_max = sim::Weather::calm().outbox_bytes_max;
        });
        bed.on.event.emplace_back([this](node::Running& running) { note_splits(running); });
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("splits", raise(running));
    }

    void check_settled(const node::Running& leader) override {
        const directory::State& state = leader.directory.state();
        for (const auto& [id, keyspace] : state.contents().keyspaces) {
            for (const auto& [cause, count] : keyspace.splits) {
                bed_.counter("splits") += count;
            }
            const auto progress = control::progress_of_splits(state, leader.probes, id);
            // A keyspace that a restore has left closed must not split.
            if (progress && bed_.dead().empty() && keyspace.access == model::Access::kReadWrite) {
                bed_.miss(fmt::format("'{}' is still splitting {}", keyspace.name, *progress));
            }
        }
        for (const auto& [at, running] : bed_.reactors) {
            for (const auto& [group, machine] : running->store.machines()) {
                if (!machine->now().state.is_counted() && bed_.dead().empty()) {
                    bed_.miss(fmt::format("group {} has not counted its keys", group));
                }
            }
        }
    }

private:
    [[nodiscard]] Duration raises_until() const { return run_.length * 3 / 5; }

    void note_splits(const node::Running& running) {
        std::uint64_t splits = 0;
        for (const auto& [id, keyspace] : running.directory.state().contents().keyspaces) {
            for (const auto& [cause, count] : keyspace.splits) {
                splits += count;
            }
        }
        if (splits > splits_) {
            splits_ = splits;
            bed_.facts.last_split_at = bed_.now();
        }
    }

    // The directory refuses what cannot split. Simulated reactors are never busy, so this asks in
    // the place of a leader whose partition is hot. That leaves partitions of unequal sizes.
    static std::optional<directory::Command> next_step(const directory::State& state, KeyspaceId id,
                                                       base::Rng& rng) {
        const directory::Keyspace& keyspace = *state.find(id);
        const std::vector<GroupId> homes = state.branches_in(id);
        if (homes.empty()) {
            return std::nullopt;
        }
        if (keyspace.growth != directory::Growth::kFixed && rng.below(4) > 0) {
            const GroupId home = homes[rng.below(homes.size())];
            const directory::Branch& branch = *state.find(home);
            if (directory::width_of(branch.slots) * kGrownPartitionsMax <= model::kSlots) {
                return std::nullopt;
            }
            return directory::AskForSplit{home, branch.epoch, directory::SplitCause::kLoad};
        }
        directory::SetPolicy command{id, keyspace.policy_version, keyspace.policy()};
        const bool shards =
            rng.below(3) == 0 && partitions_for_machines(state) < kGrownPartitionsMax;
        command.policy.growth = shards ? directory::Growth::kSharded : directory::Growth::kFixed;
        command.policy.partitions_wanted =
            shards ? 0
                   : 2 * std::bit_floor(std::max(keyspace.partitions, keyspace.partitions_wanted));
        command.policy.is_atomic =
            keyspace.is_atomic || keyspace.partitions == 1;  // As the API does.
        return command.policy.partitions_wanted <= kGrownPartitionsMax
                   ? std::optional<directory::Command>(command)
                   : std::nullopt;
    }

    Task<void> raise(node::Running& running) {
        base::Rng& rng = running.world.rng();
        for (;;) {
            co_await running.world.sleep_for(1s + up_to(rng, 12s));
            const directory::State& state = running.directory.state();
            if (running.directory.leads_in_term() == 0 || bed_.now() > raises_until() ||
                state.find(kDefaultKeyspace) == nullptr) {
                continue;
            }
            const auto& all = state.contents().keyspaces;
            const KeyspaceId id =
                std::next(all.begin(), rng.below(2) == 0 ? 0 : rng.between(0, std::ssize(all) - 1))
                    ->first;
            if (auto command = next_step(state, id, rng)) {
                co_await submit(running, *std::move(command), 2s);
            }
        }
    }

    std::uint64_t splits_ = 0;  // The most that any node has known of.
};

}  // namespace

std::unique_ptr<Workload> make_splits(Testbed& bed) {
    return std::make_unique<Splits>(bed);
}

}  // namespace distkv::workloads
