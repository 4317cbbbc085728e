// IDEMPOTENT and FENCE before EXEC: the guard is that of the whole transaction.
#pragma once

#include "resp/command.h"

namespace distkv::resp {

// For a command that has passed admit() in MULTI. If it is a guard, the command behind it must pass
// too. Returns the row of EXEC if that is the one behind it, else `command`.
Result<const Command*> admit_in_multi(RespService& service, Connection& client,
                                      const Command& command, wire::RespArguments words);

// Replaces the operations of the transaction by one, with the guards among the words of `exec`.
Result<void> guard_transaction(const Turn& exec, const Transaction& transaction,
                               std::vector<model::Op>& ops);

}  // namespace distkv::resp
