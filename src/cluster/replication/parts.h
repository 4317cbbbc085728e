// The parts of a node that replication uses.
#pragma once

#include "clock/durable_clock.h"
#include "directory/state.h"
#include "multiraft/host.h"
#include "partition/partitions.h"
#include "peer/calls.h"

namespace distkv::replication {

struct Parts {
    World& world;
    peer::Calls& calls;
    multiraft::Host& host;
    partition::Store& store;
    partition::Partitions& partitions;
    const clock::DurableClock& clock;
    std::function<const directory::State&()> directory;
    std::function<NodeId(GroupId)> leader_of;  // kNoNode: not known.
    std::function<Task<Result<void>>(Duration timeout, directory::Command)> submit;
};

}  // namespace distkv::replication
