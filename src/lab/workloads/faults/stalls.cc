// One reactor of a node stalls while the others go on. Some stalls outlast its permission.
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

class Stalls final : public Workload {
public:
    explicit Stalls(Testbed& bed) : Workload(bed) {
        base::Rng rng = bed.rng.fork("stalls");
        const Duration heals = bed.planet.heals_at().time_since_epoch();
        for (Duration at = run_.length / 6; at < heals; at += up_to(rng, 8s)) {
            const world::Address victim{{1 + rng.below(run_.nodes)}, {rng.below(run_.reactors)}};
            const Duration longest = rng.below(4) == 0 ? 12s : 1s;
            bed.after(at, [this, victim, length = std::min(up_to(rng, longest), heals - at)] {
                stalls_ += bed_.reactors.count(victim);
                bed_.planet.node(victim.node).stall(victim.reactor, length);
            });
        }
    }

private:
    std::uint64_t& stalls_ = bed_.counter("reactors stalled");
};

}  // namespace

std::unique_ptr<Workload> make_stalls(Testbed& bed) {
    return std::make_unique<Stalls>(bed);
}

}  // namespace distkv::workloads
