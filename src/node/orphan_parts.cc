#include "node/orphan_parts.h"

#include "admin/keyspaces/new_keyspace.h"

namespace distkv::node {

orphans::Parts orphan_parts(Running& running) {
    return {.world = running.world,
            .calls = running.calls,
            .host = running.host,
            .store = running.store,
            .partitions = running.partitions,
            .clock = running.clock,
            .directory = running.directory,
            .probes = running.probes,
            .coordinator = running.coordinator,
            .plan = [&running](const directory::Keyspace& like) {
                return admin::planned({.name = like.name,
                                       .partitions = 1,
                                       .replication = like.replication_factor,
                                       .regions = like.regions},
                                      running.clock, running.directory.state(), running.probes);
            }};
}

}  // namespace distkv::node
