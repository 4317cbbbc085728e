#include "workloads/testbed.h"

#include "directory/branch.h"

namespace distkv::workloads {

void Testbed::violate(const std::vector<std::string>& all) {
    report.violations.insert(report.violations.end(), all.begin(), all.end());
}

Duration Testbed::time_until(Duration moment) const {
    return std::max<Duration>(0ns, moment - now());
}

void Testbed::after(Duration delay, std::function<void()> event) {
    planet.stage().events.schedule_in(delay, std::move(event));
}

const directory::State* Testbed::newest_directory() const {
    const auto newest = std::ranges::max_element(
        up, {}, [](const auto& at) { return at.second->directory.state().revision(); });
    return newest == up.end() ? nullptr : &newest->second->directory.state();
}

// A region may die before all replicas have moved to where they belong.
bool Testbed::is_lost(const directory::Branch& branch) const {
    return run.disasters && std::ranges::any_of(dead_, [&](NodeId node) {
               return directory::holds_any(branch, node) ||
                      (!may_spares_join() &&
                       newest_directory()->find(node)->region == branch.region);
           });
}

bool Testbed::is_all_healed() const {
    return !run.disasters || dead_.empty();
}

bool Testbed::has_lost_writes() const {
    return std::ranges::any_of(facts.failovers, [](const auto& at) { return at.second.lossy > 0; });
}

bool Testbed::knew_the_time() const {
    return !planet.stage().walls_erred() || (run.nodes > 1 && !facts.clocks_misled);
}

void Testbed::bury(NodeId node) {
    if (dead_.insert(node).second) {
        after({}, [this, node] { planet.node(node).crash(); });
    }
}

void Testbed::restart(NodeId node, Duration downtime) {
    sim::Node& machine = planet.node(node);
    if (machine.up()) {
        machine.crash();
    }
    after(downtime, [&machine] {
        if (!machine.up()) {
            machine.start();
        }
    });
}

void Testbed::cut_off(const std::set<NodeId>& victims, Duration length, Spared spared) {
    for (const NodeId from : joined) {
        for (const NodeId to : joined) {
            if (victims.contains(from) != victims.contains(to) &&
                !(victims.contains(from) ? spared.sending : spared.receiving)) {
                planet.fabric().cut(from, to);
                after(length, [this, from, to] { planet.fabric().mend(from, to); });
            }
        }
    }
}

Duration Testbed::in_turn(const std::set<NodeId>& nodes, const std::function<void(NodeId)>& act) {
    // With short gaps several nodes are dead before the first counts as silent. Long gaps are
    // longer than that takes.
    const Duration gap_max = losses_rng.below(2) == 0 ? 1s : 6s;
    std::vector<NodeId> left(nodes.begin(), nodes.end());
    for (Duration at{};; at += up_to(losses_rng, gap_max)) {
        std::swap(left[losses_rng.below(left.size())], left.back());
        after(at, [act, node = left.back()] { act(node); });
        left.pop_back();
        if (left.empty()) {
            return at;
        }
    }
}

void Testbed::log_disaster(const std::set<NodeId>& nodes, std::string_view what) const {
    std::string names;
    for (const NodeId node : nodes) {
        names += fmt::format(" {}", node);
    }
    if (run.story) {
        run.story(fmt::format("{} ms disaster: nodes{} {}", now() / 1ms, names, what));
    }
}

Task<bool> submit(node::Running& running, directory::Command command, Duration timeout) {
    const auto answer = co_await running.directory.submit(
        std::move(command), time::Budget::starting(running.world.mono_now(), timeout));
    co_return answer.has_value() && answer->changed;
}

}  // namespace distkv::workloads
