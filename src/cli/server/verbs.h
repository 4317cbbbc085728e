// The verbs that start nodes and look after clusters, on the command line.
#pragma once

#include "cli/server/cert.h"
#include "cli/admin/cluster.h"
#include "cli/dev/dev.h"
#include "cli/admin/keyspace.h"
#include "cli/options.h"
#include "cli/admin/orphans.h"
#include "cli/dev/planet.h"
#include "cli/admin/region.h"
#include "cli/server/server.h"

namespace distkv::cli {

class ServerVerbs {
public:
    void add_to(CLI::App& program, Actions& actions);

private:
    void add_server(CLI::App& program, Actions& actions);
    void add_dev(CLI::App& program, Actions& actions);
    void add_planet(CLI::App& program, Actions& actions);
    void add_cluster(CLI::App& program, Actions& actions);
    void add_keyspace(CLI::App& program, Actions& actions);
    void add_orphans(CLI::App& program, Actions& actions);
    void add_cert(CLI::App& program, Actions& actions);
    void add_region(CLI::App& program, Actions& actions);
    void add_failover(CLI::App& program, Actions& actions);

    Server server_;
    Dev dev_;
    PlanetFault planet_;
    ClusterQuestion cluster_;
    OrphansQuestion orphans_;
    Cert cert_;
    KeyspaceQuestion keyspace_;
    RegionQuestion region_;
};

}  // namespace distkv::cli
