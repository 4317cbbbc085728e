// Checks that no replica has a lock, an intent or a decision in the end, if all has healed.
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

class Leftovers final : public Workload {
public:
    using Workload::Workload;

    void check() override {
        if (!bed_.is_all_healed()) {
            return;
        }
        for (const auto& [node, running] : bed_.reactors) {
            for (const auto& [group, machine] : running->store.machines()) {
                const partition::Transactions& kept = machine->now().transactions;
                const auto leading = running->partitions.replicas.lead_now(group);
                const std::size_t holders = leading ? (*leading)->locks.holders().size() : 0;
                if (holders + kept.intents().size() + kept.decisions().size() > 0) {
                    bed_.violate(fmt::format(
                        "group {} on node {} is left with {} holders of locks, {} intents and {} "
                        "decisions",
                        group, node, holders, kept.intents().size(), kept.decisions().size()));
                }
                ++checked_;
            }
        }
    }

private:
    std::uint64_t& checked_ = bed_.counter("replicas without leftovers");
};

}  // namespace

std::unique_ptr<Workload> make_leftovers(Testbed& bed) {
    return std::make_unique<Leftovers>(bed);
}

}  // namespace distkv::workloads
