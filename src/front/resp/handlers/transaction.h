// Handles a command between MULTI and EXEC.
#pragma once

#include "resp/command.h"

namespace distkv::resp {

// Queues the command and replies. If it replies with an error, EXEC will do nothing.
void queue(Turn& turn);

}  // namespace distkv::resp
