// Handles a command between MULTI and EXEC.
#pragma once

#include "gateway/command.h"

namespace distkv::gateway {

// Queues the command and replies. If it replies with an error, EXEC will do nothing.
void queue(Turn& turn, const Command& command);

}  // namespace distkv::gateway
