#include "node/hang_watch.h"

#include <algorithm>
#include <utility>

#include "base/mutant.h"

namespace distkv::node {

using namespace std::chrono_literals;

namespace {

constexpr time::Duration kWatchDiskEvery = 250ms;

}  // namespace

world::Task<void> watch_for_hangs(Running& running, world::Switchboard& switchboard) {
    for (bool hung = false;; co_await running.world.sleep_for(kWatchDiskEvery)) {
        const time::Duration waited =
            std::max(running.clock.writing_for(), running.host.log().writing_for());
        const bool hangs = waited >= kDiskHangsAfter && !MUTANT(node_ignores_hanging_disk);
        if (hangs == std::exchange(hung, hangs)) {
            continue;
        }
        if (hangs) {
            running.world.log().error("disk_hangs", {{"waited_ms", waited / 1ms}});
        } else {
            running.world.log().info("disk_writes_again", {});
        }
        running.probes.set_condition(control::Condition::kDiskHangs, hangs);
        switchboard.set_deaf(hangs);
    }
}

}  // namespace distkv::node
