// An operator changes the mode of the keyspace of clients/merges.cc again and again, also before
// the last change has ended. In the end every partition must have the wanted mode.
#include "workloads/support/merged_keyspace.h"
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

class Modes final : public Workload {
public:
    // An outbox of a few hundred bytes outlasts the healing, and drops a part of each burst. The
    // last change of mode may then time out again and again, and end too late for its dead cells
    // to be collected within the run. So such outboxes end when the changes do.
    explicit Modes(Testbed& bed) : Workload(bed) {
        bed.after(merges_end_at(run_), [&bed] {
            bed.planet.stage().weather.outbox_bytes_max = sim::Weather::calm().outbox_bytes_max;
        });
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("modes", change(running));
    }

    void check_settled(const node::Running& leader) override {
        const directory::State& state = leader.directory.state();
        const auto id = state.keyspace_named(kMergedKeyspace);
        if (!id) {
            return;
        }
        if (state.find(*id)->changing > 0) {
            bed_.miss("not all partitions have the mode of their keyspace");
        }
        for (const GroupId home : state.branches_in(*id)) {
            bed_.counter("changes of mode") += state.find(home)->mode_changes;
        }
    }

private:
    Task<void> change(node::Running& running) {
        for (;;) {
            co_await running.world.sleep_for(1s + up_to(running.world.rng(), 15s));
            const directory::State& state = running.directory.state();
            const auto id = state.keyspace_named(kMergedKeyspace);
            if (!id || running.directory.leads_in_term() == 0 || bed_.now() > merges_end_at(run_)) {
                continue;
            }
            const directory::Keyspace& keyspace = *state.find(*id);
            directory::SetPolicy command{*id, keyspace.policy_version, keyspace.policy()};
            command.policy.set_mode(keyspace.mode() == model::Mode::kActive
                                        ? directory::ModeSetting(directory::Primary{})
                                        : directory::Active{});
            co_await submit(running, std::move(command), 2s);
        }
    }
};

}  // namespace

std::unique_ptr<Workload> make_modes(Testbed& bed) {
    return std::make_unique<Modes>(bed);
}

}  // namespace distkv::workloads
