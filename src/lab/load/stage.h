// What the clients of one run have in common.
#pragma once

#include "load/conversation.h"
#include "load/payload.h"
#include "load/routes.h"
#include "load/tally.h"
#include "load/workload.h"
#include "world/world.h"

namespace distkv::load {

using MakeConversation = std::function<std::unique_ptr<Conversation>()>;

struct Stage {
    World& world;
    world::Scope& scope;  // Runs the connections. It ends before the clients do.
    MakeConversation make_conversation;
    Routes routes;
    Workload workload;
    Values values;
    Tally tally{};

    // No operation starts that is due at this time or later.
    MonoTime end = MonoTime::max();
    bool exhausted = false;  // The workload has no more operations.

    std::size_t tried = 0;  // Connections whose first attempt has succeeded or failed.
    std::size_t connected = 0;
    std::string trouble{};  // Why the last connection failed, or was given up.

    // Wakes the run when a condition that it waits for may have come true.
    world::Signal changed;
};

}  // namespace distkv::load
