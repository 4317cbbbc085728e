#include "node/assembly/per_node.h"

#include "node/assembly/per_reactor.h"

namespace distkv::node {

ControlPlane::ControlPlane(Bulletin& bulletin, ReactorStorage& first)
    : probes(first.world, *first.host, *first.partitions, first.clock, first.calls,
             bulletin.addresses),
      directory(
          first.world, *first.host, first.calls, first.clock, bulletin.copy, bulletin.addresses,
          [this](base::NodeId from, const control::Probe& probe) { probes.take(from, probe); }),
      planner(first.world, *first.host, directory, probes),
      failovers({first.world, *first.host, first.calls, first.clock, *first.partitions, directory,
                 probes}) {
    bulletin.probes = &probes;
    first.partitions->writes.set_sender_check(
        [this](base::NodeId from) { return probes.light().admit_write(from); });
}

void ControlPlane::start(world::Scope& actors) {
    actors.spawn("planner", planner.run());
    actors.spawn("probes", probes.run(directory));
    actors.spawn("permission", directory.keep_current());
    actors.spawn("failovers", failovers.run());
}

}  // namespace distkv::node
