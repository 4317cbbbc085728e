// An operator lets the cluster heal after seconds, and now and then pauses that. Other faults
// seldom silence just one rack for long, so this one does that too: the rack returns before, during
// or after its healing. Five nodes of one region share three racks, and any other node counts as a
// rack of its own. The other workloads judge what clients see, and this one checks that no living
// node stays dead.
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

class Healing final : public Workload {
public:
    explicit Healing(Testbed& bed) : Workload(bed) {
        bed.facts.heals = true;
        bed.after(run_.length / 5 + up_to(rng_, run_.length / 10), [this] { silence_a_rack(); });
    }

    void configure(NodeId node, node::AssemblyOptions& options) override {
        if (shares_racks()) {
            options.enrolment.info.rack = fmt::format("rack-{}", rack_of(node));
        }
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("healing", operate(running));
    }

    void check_settled(const node::Running& leader) override {
        for (const auto& [node, member] : leader.directory.state().contents().members) {
            if (member.is_dead && !bed_.dead().contains(node)) {
                bed_.miss(fmt::format("node {} is alive, and still counts as dead", node));
            }
        }
    }

private:
    [[nodiscard]] bool shares_racks() const { return !run_.branches && run_.nodes == 5; }
    [[nodiscard]] std::uint64_t rack_of(NodeId node) const {
        return shares_racks() ? bed_.layout.stands_like(node).value % 3 : node.value;
    }

    void silence_a_rack() {
        if (bed_.now() > run_.length / 2) {
            return;
        }
        const Duration length = 5s + up_to(rng_, 10s);
        const std::uint64_t rack = rack_of({1 + rng_.below(run_.nodes)});
        std::set<NodeId> victims;
        for (NodeId node{1}; node.value <= run_.nodes; ++node.value) {
            if (rack_of(node) == rack) {
                victims.insert(node);
            }
        }
        if (bed_.now() >= bed_.facts.disasters_begin_at && bed_.dead().empty()) {
            if (rng_.below(2) == 0) {
                for (const NodeId node : victims) {
                    bed_.restart(node, length);
                }
            } else {
                bed_.cut_off(victims, length);
            }
            bed_.counter("racks of two silenced") += victims.size() - 1;
        }
        bed_.after(length + 2s + up_to(rng_, 5s), [this] { silence_a_rack(); });
    }

    Task<void> operate(node::Running& running) {
        for (;; co_await running.world.sleep_for(500ms)) {
            const directory::State& state = running.directory.state();
            if (running.directory.leads_in_term() == 0) {
                continue;
            }
            for (const auto& [node, member] : state.contents().members) {
                deaths_ +=
                    !std::exchange(was_dead_[node], member.is_dead) && member.is_dead ? 1 : 0;
            }
            const bool pauses = bed_.now() < run_.length / 2 && bed_.now() % 20s > 16s;
            if (state.cluster().healing != directory::Healing{after_s_, pauses}) {
                co_await submit(running, directory::SetHealing{after_s_, pauses}, 3s);
            }
        }
    }

    base::Rng rng_ = bed_.rng.fork("healing");
    const std::uint64_t after_s_ = 1 + rng_.below(3);
    std::map<NodeId, bool> was_dead_;
    std::uint64_t& deaths_ = bed_.counter("nodes taken for dead");
};

}  // namespace

std::unique_ptr<Workload> make_healing(Testbed& bed) {
    return std::make_unique<Healing>(bed);
}

}  // namespace distkv::workloads
