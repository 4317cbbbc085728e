// What this machine shows: the sources that bound the error of its clock, and then the clock.
#include "cli/physics/clock.h"
#include "os/child.h"
#include "os/clock_sources.h"
#include "os/node.h"
#include "world/world.h"

namespace distkv::cli {

Exit run_clock(const ClockQuestion& question, const Output& output) {
    // The sources first: asking chrony takes a moment, and the clock goes on.
    MachineClock machine{os::read_clock_sources({}), {}, {}};
    auto node = os::Node::make({.node = {1}});
    if (!node) {
        return complain(output, Exit::kRefused, node.error().detail);
    }
    (*node)->start([&machine](World& world) -> Task<void> {
        machine.mono = os::mono_now();  // The sources' clock. A world's also counts a suspend.
        machine.wall = world.wall_now();
        co_return;
    });
    (*node)->join();
    return show_clock(question, machine, output);
}

}  // namespace distkv::cli
