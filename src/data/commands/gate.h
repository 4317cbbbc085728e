// The gate. Every command passes admit() before it is queued, planned or run, whether it comes
// alone, in a pipeline, in MULTI, behind WITH, ASOF or EXPLAIN, or from a script.
//
// admit() checks that the command exists, that it has the right number of words, and that this kind
// of caller may use it. It checks NO RIGHTS, since this module knows no connections. Each caller
// must then ask the user's Permit (permit.h): resp::admit() in resp/rights.h does that for clients,
// and ScriptCommands::run_row() in scripts.cc for the commands of a script.
#pragma once

#include "commands/table.h"

namespace distkv::commands {

enum class Caller : std::uint8_t {
    kClient,
    kSubscriber,   // In RESP2 it cannot tell messages from replies, so it may use few commands.
    kTransaction,  // A client between MULTI and EXEC.
    kScript,
    kReadOnlyScript,
};

// The parts of admit() that do not depend on the table.
std::unexpected<Error> unknown_command(wire::RespArguments words, bool is_subcommand,
                                       Caller caller);
std::unexpected<Error> wrong_arity(ByteView name, Caller caller);
Result<void> check_caller(ByteView name, unsigned flags, Caller caller);

// Returns the row of the command if the caller may use it with so many words. kInvalid has Redis's
// text for the caller. `words` must not be empty.
template <class Each>
Result<const Each*> admit(const Table<Each>& table, wire::RespArguments words, Caller caller) {
    const Each* const row = table.row_for(words);
    if (row == nullptr) {
        return unknown_command(words, table.row_for(words.first(1)) != nullptr, caller);
    }
    if (!row->takes(words.size())) {
        return wrong_arity(row->name, caller);
    }
    if (caller != Caller::kClient) {
        TRY(check_caller(row->name, row->flags, caller));
    }
    return row;
}

// Commands of Redis 8 and Valkey 9 that DistKV lacks. They are "not implemented", not "unknown".

// Takes a name in lower case, such as "move" or "client|reply".
bool is_not_built(ByteView name);

}  // namespace distkv::commands
