// Handles a command between MULTI and EXEC, or between BEGIN and COMMIT.
#pragma once

#include "resp/command.h"

namespace distkv::resp {

// Queues the command and replies. If it replies with an error, EXEC will do nothing.
void queue(Turn& turn);

// Between BEGIN and COMMIT, all but a few commands go to the transaction, which may refuse them.
bool belongs_in_snapshot(const Command& command);
Task<void> answer_in_snapshot(Turn& turn);

}  // namespace distkv::resp
