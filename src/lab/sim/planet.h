// A whole simulated run: machines in their places, the links between them, the weather, and the
// clock that everything follows. The same seed gives the same run, to the last byte.
//
//     Planet planet({.seed = 7, .sites = {...}, .length = 60s}, [&](World& world) { ... });
//     planet.run();
#pragma once

#include "sim/exchange.h"
#include "sim/fabric.h"
#include "sim/nemesis.h"
#include "sim/node.h"
#include "sim/report.h"
#include "sim/stage.h"

namespace distkv::sim {

struct Site {
    std::string name;
    geo::Coordinates place;
};

struct PlanetOptions {
    std::uint64_t seed = 0;
    std::vector<Site> sites;
    Duration length{};

    // The healing comes after this share of the run, in percent.
    unsigned heal_percent = 60;

    // Drawn from the seed when not given.
    std::optional<Weather> weather = std::nullopt;
    std::optional<std::size_t> reactors_per_node = std::nullopt;
    std::vector<std::size_t> reactors = {};  // Overrides that for the first nodes.

    // How wrong a healthy clock may be at the beginning.
    Duration clock_error_max{};

    // The clocks of these nodes stay right, whatever the weather. If there are any, the clocks of
    // the other nodes may also go wrong while their node is down.
    std::set<NodeId> good_clocks{};

    // The weather begins only after this time.
    Duration calm_for{};
};

class Planet {
public:
    Planet(PlanetOptions options, const Program& program);
    ~Planet();
    Planet(const Planet&) = delete;
    Planet& operator=(const Planet&) = delete;

    // Runs to the end, or until `stop` returns true; `stop` is called after every event.
    void run(const std::function<bool()>& stop = {});

    [[nodiscard]] Stage& stage() { return stage_; }
    [[nodiscard]] Fabric& fabric() { return fabric_; }
    [[nodiscard]] const Exchange& exchange() const { return exchange_; }
    [[nodiscard]] const Nemesis& nemesis() const { return nemesis_; }
    [[nodiscard]] Node& node(NodeId id);
    [[nodiscard]] const std::vector<std::unique_ptr<Node>>& nodes() const { return nodes_; }
    [[nodiscard]] TrueTime heals_at() const;
    [[nodiscard]] TrueTime ends_at() const { return TrueTime(options_.length); }

    // The rare paths that the nodes of this run have passed.
    [[nodiscard]] const world::MarkCounts& marks_at_the_end();

    // Ends all nodes, and returns the report on the run. Its operations, violations and figures are
    // those that the scenario has `seen` once the nodes have ended.
    [[nodiscard]] RunReport report(const RunReport& seen = {});

private:
    void place_nodes(const Program& program);
    void connect();
    [[nodiscard]] Clock::Options draw_clock(NodeId node, base::Rng& rng);

    PlanetOptions options_;
    Stage stage_;
    Fabric fabric_;
    Exchange exchange_;
    std::vector<std::unique_ptr<Node>> nodes_;
    Nemesis nemesis_;
};

}  // namespace distkv::sim
