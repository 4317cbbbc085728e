// Now and then a node restarts with a clock that is wrong by seconds or by an hour. Half of the
// time it is also cut off, so that it cannot compare its clock with another. Link and clock are
// mended independently of each other. What such a start leaves behind shows when other features use
// the node later, so this also happens in calm weather.
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

constexpr Duration kWrongForMax = 15s;

class WrongStarts final : public Workload {
public:
    explicit WrongStarts(Testbed& bed) : Workload(bed) {
        const Duration first = std::max(run_.length / 6, bed.facts.disasters_begin_at);
        for (Duration at = first + up_to(rng_, kWrongForMax); at < run_.length / 2;
             at += kWrongForMax + up_to(rng_, run_.length / 4)) {
            bed.after(at, [this] { start_wrong(); });
        }
    }

private:
    void start_wrong() {
        sim::Stage& stage = bed_.planet.stage();
        std::vector<NodeId> candidates(bed_.joined.begin(), bed_.joined.end());
        std::erase_if(candidates, [&](NodeId node) {
            return !stage.may_err(node) || bed_.dead().contains(node);
        });
        if (candidates.empty()) {
            return;
        }
        const NodeId node = candidates[rng_.below(candidates.size())];
        const Duration size = up_to(rng_, rng_.below(2) == 0 ? 20s : 3600s);
        const Duration error = size * (rng_.below(3) == 0 ? -1 : 1);
        const Duration cut = rng_.below(2) == 0 ? up_to(rng_, kWrongForMax) : 0ns;
        const Duration wrong_for = up_to(rng_, kWrongForMax);
        bed_.log_disaster({node}, fmt::format("restart {} ms ahead for {} ms, cut off for {} ms",
                                              error / 1ms, wrong_for / 1ms, cut / 1ms));
        bed_.restart(node, up_to(rng_, 1s));
        bed_.cut_off({node}, cut);
        sim::Clock& clock = bed_.planet.node(node).clock();
        clock.jump(error);
        bed_.after(wrong_for, [&clock, &stage] { clock.correct(stage.now()); });
        stage.fired(sim::Fault::kClockOffset);
        ++starts_;
    }

    base::Rng rng_ = bed_.rng.fork("wrong starts");
    std::uint64_t& starts_ = bed_.counter("starts with a wrong clock");
};

}  // namespace

std::unique_ptr<Workload> make_wrong_starts(Testbed& bed) {
    return std::make_unique<WrongStarts>(bed);
}

}  // namespace distkv::workloads
