#include "sim/one_node.h"

namespace distkv::sim {

PlanetOptions one_calm_node(Duration length, std::uint64_t seed) {
    return {.seed = seed,
            .sites = {{"here", {}}},
            .length = length,
            .weather = Weather::calm(),
            .reactors_per_node = 1};
}

bool run_on_one_node(const Program& program) {
    bool ended = false;
    Planet planet(one_calm_node(1h), [&](World& world) -> Task<void> {
        co_await program(world);
        ended = true;
        co_await world.sleep_for(2h);  // If the program returned, it would be started again.
    });
    planet.run([&ended] { return ended; });
    return ended;
}

}  // namespace distkv::sim
