// What all connections of a node share.
#pragma once

#include "gateway/cluster.h"
#include "gateway/counters.h"
#include "gateway/departure.h"
#include "time/budget.h"
#include "world/world.h"

namespace distkv::gateway {

class Service {
public:
    Service(world::World& world, Cluster& cluster, time::Duration patience = time::kPatience)
        : world_(world),
          cluster_(cluster),
          patience_(patience),
          since_(world.mono_now()),
          departure_(world.scheduler()) {}

    [[nodiscard]] world::World& world() { return world_; }
    [[nodiscard]] Cluster& cluster() { return cluster_; }
    [[nodiscard]] Counters& counters() { return counters_; }  // Of RESP.
    [[nodiscard]] HttpCounters& http_counters() { return http_counters_; }
    [[nodiscard]] Departure& departure() { return departure_; }
    [[nodiscard]] time::Duration up_for() { return world_.mono_now() - since_; }

    // Of a request that begins now.
    [[nodiscard]] time::Budget budget() {
        return time::Budget::starting(world_.mono_now(), patience_);
    }

private:
    world::World& world_;
    Cluster& cluster_;
    time::Duration patience_;
    time::MonoTime since_;
    Counters counters_;
    HttpCounters http_counters_;
    Departure departure_;
};

}  // namespace distkv::gateway
