#include "node/assembly/control_plane.h"

#include "node/assembly/per_reactor.h"

namespace distkv::node {

ControlPlane::ControlPlane(Knowledge& knowledge, ReactorStorage& reactor)
    : probes(reactor.world, *reactor.host, *reactor.partitions, reactor.clock, reactor.calls,
             knowledge.addresses),
      directory(reactor.world, *reactor.host, reactor.calls, reactor.clock, knowledge.copy,
                knowledge.addresses,
                [this](NodeId from, const control::Probe& probe) { probes.take(from, probe); }),
      parts{reactor.world,       *reactor.host, reactor.calls, reactor.clock,
            *reactor.partitions, directory,     probes},
      planner(reactor.world, *reactor.host, directory, probes),
      failovers(parts) {
    knowledge.probes = &probes;
    reactor.partitions->writes.set_sender_check(
        [this](NodeId from) { return probes.light().admit_write(from); });
}

void ControlPlane::start(world::Scope& actors, bool is_first) {
    if (!is_first) {
        actors.spawn("probes", probes.run(directory));
        return;
    }
    actors.spawn("planner", planner.run());
    actors.spawn("probes", probes.run(directory));
    actors.spawn("permission", directory.keep_current());
    actors.spawn("failovers", failovers.run());
}

}  // namespace distkv::node
