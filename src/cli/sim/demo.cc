#include "cli/sim/demo.h"

#include <iomanip>
#include <ostream>

#include "cli/text/number_text.h"
#include "cli/text/stopwatch.h"
#include "cli/text/table.h"
#include "scenario/cluster/run.h"
#include "sim/trace.h"

namespace distkv::cli {
namespace {

constexpr NodeId kVirginia{1};
constexpr NodeId kTokyo{3};

// Each region has one node, and they join in this order. So a region has the number of its node.
std::string region_name(std::uint64_t number) {
    constexpr const char* kPlaces[] = {"Virginia", "Ireland", "Tokyo"};
    return kPlaces[number - 1];
}

// Causes the faults, and prints them and what the nodes do about them.
class Narrator {
public:
    explicit Narrator(const Output& output) : output_(output) {}

    void plan(sim::Planet& planet) {
        planet_ = &planet;
        sim::EventQueue& events = planet.stage().events;
        events.schedule_in(20s, [this] {
            tell("Tokyo's clock jumps an hour ahead.", Tone::kBad);
            planet_->stage().fired(sim::Fault::kClockJumpForward);
            planet_->node(kTokyo).clock().jump(1h);
        });
        events.schedule_in(40s, [this] {
            tell("Virginia loses power.", Tone::kBad);
            planet_->node(kVirginia).crash();
        });
        events.schedule(planet.heals_at(), [this] {
            tell("Virginia's power is back, and Tokyo's clock is set right.", Tone::kGood);
        });
    }

    void watch(const node::Running& node) {
        if (node.directory.state().revision() > revision_) {
            revision_ = node.directory.state().revision();
            watch_directory(node.directory.state());
        }
        watch_clocks(node.world.node(), node.probes.clocks().off().contains(kTokyo));
    }

private:
    void watch_directory(const directory::State& state) {
        for (const auto& [node, member] : state.contents().members) {
            const std::string place = region_name(node.value);
            tell_change(place,
                        place + (node == kVirginia ? " founds" : " joins") + " the cluster.");
        }
        const auto& [id, keyspace] = *state.contents().keyspaces.begin();
        if (keyspace.regions.empty()) {
            return;
        }
        const directory::Branch& home = *state.find(state.branches_in(id).front());
        const std::string place = region_name(home.region.value);
        tell_change("home", home.deposed == directory::Deposed::kNo
                                ? "The keys have their home in " + place + "; the others follow."
                                : "The others stop waiting for " + place + ", and fail over.");
    }

    void watch_clocks(NodeId node, bool names_tokyo) {
        if (std::exchange(names_tokyo_[node], names_tokyo) == names_tokyo) {
            return;
        }
        if (node == kTokyo) {
            tell(names_tokyo ? "Tokyo sees that its clock is wrong, and uses the others' time."
                             : "Tokyo uses its own clock again.");
        } else if (names_tokyo) {
            tell(region_name(node.value) + " sees that Tokyo's clock is wrong.");
        }
    }

    void tell_change(const std::string& topic, const std::string& sentence) {
        if (std::exchange(last_told_[topic], sentence) != sentence) {
            tell(sentence);
        }
    }

    void tell(const std::string& sentence, Tone tone = Tone::kPlain) const {
        const double seconds = time::to_millis(planet_->stage().now().time_since_epoch()) / 1000;
        output_.out << std::setw(7) << fixed_decimals(seconds, 1) << "s  "
                    << output_.paint(sentence, tone) << '\n';
    }

    const Output& output_;
    sim::Planet* planet_ = nullptr;
    std::uint64_t revision_ = 0;  // The newest one of the directory that any node has seen.
    std::map<NodeId, bool> names_tokyo_;
    std::map<std::string, std::string> last_told_;  // By topic.
};

void print_checks(const std::map<std::string, std::uint64_t>& counts, const Output& output) {
    Table table({{"the checkers saw", Align::kRight}, {"what"}});
    if (counts.at("lossy failovers") == 0) {  // Else writes may vanish, as the keyspace allows.
        table.row(
            {grouped(counts.at("operations checked")), "operations, checked for linearizability"});
        table.row({grouped(counts.at("levels checked")),
                   "answers to clients who travel between regions"});
    }
    table.row({grouped(counts.at("writes read back")), "writes that were read back at the end"});
    table.row({grouped(counts.at("writes lost")), "of those were acknowledged, and lost"});
    table.row({grouped(counts.at("orphans listed")), "writes that the old home listed as orphans"});
    table.row({grouped(counts.at("faster than light")),
               "answers that Tokyo's clock made faster than light"});
    table.print(output);
}

}  // namespace

Exit run_sim_demo(const SimDemo& options, const Output& output) {
    output.out << "Three DistKV nodes run on a simulated planet, in Virginia, Ireland and Tokyo.\n"
                  "Redis clients write and read through all of them for two simulated minutes.\n\n";
    const Stopwatch stopwatch;
    Narrator narrator(output);
    const scenario::ClusterReport report =
        scenario::run_cluster({.seed = options.seed,
                               .nodes = 3,
                               .calm = true,
                               .regions = scenario::three_continents(),
                               .branches = true,
                               .disasters = true,
                               .random_disasters = false,
                               .length = 2min,
                               .plan = [&](sim::Planet& planet) { narrator.plan(planet); },
                               .watch = [&](const node::Running& node) { narrator.watch(node); }});
    output.out << '\n';
    print_checks(report.figures, output);
    const bool kept = report.violations.empty();
    output.out << '\n'
               << grouped(report.events) << " events in " << short_text(stopwatch.elapsed()) << ": "
               << output.paint(kept ? "no promise was broken"
                                    : counted(report.violations.size(), "violation"),
                               kept ? Tone::kGood : Tone::kBad)
               << ".\n";
    for (const std::string& violation : report.violations) {
        output.out << "  " << violation << '\n';
    }
    output.out << "The same seed always gives this run; its trace hash is "
               << sim::hash_text(report.trace_hash)
               << ".\n\nNext: distkv sim cluster --regions 3 --disasters draws its faults from "
                  "the seed.\n";
    return kept ? Exit::kFine : Exit::kRefused;
}

}  // namespace distkv::cli
