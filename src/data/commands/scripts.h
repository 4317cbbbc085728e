// How a script travels to its partition. The code goes with every call, so partitions need not
// agree on which scripts there are. The words of the call are:
//
//     EVAL or EVAL_RO    sha       count key... argument... code
//     FCALL or FCALL_RO  function  count key... argument... sha code
#pragma once

#include "commands/table.h"
#include "lua/interpreter.h"

namespace distkv::commands {

// `flags` are those of lua/interpreter.h. The script's seed does not travel.
model::Op call_of(const lua::Script& script, unsigned flags, wire::RespVersion version);
bool is_script(const model::Op& op);

}  // namespace distkv::commands
