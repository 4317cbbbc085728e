// Tells a connection that a failover may have lost what it has written or read (model/session_token.h).
#pragma once

#include "resp/command.h"

namespace distkv::resp {

// Answers LOST, and returns true, if the connection must hear of a loss before this command.
bool tells_loss(Turn& turn);

// Call it with each error of the cluster that the client will get. A LOST then counts as told.
void note_failure(RespService& service, Connection& client, Error& error);
// The same, and answers with the error.
void say_failure(Turn& turn, Error error, bool writes);

}  // namespace distkv::resp
