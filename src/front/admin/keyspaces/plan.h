// Turns the settings that an operator has named into a command for the directory.
#pragma once

#include "admin/api/keyspaces.h"
#include "admin/routes/routes.h"

namespace distkv::admin {

Result<directory::CreateKeyspace> command_for(const Parts& parts, const CreateKeyspace& request);
Result<directory::Command> command_for(const Parts& parts, const ChangeSetting& request);

// Fails if a node is silent. A node serves the database numbers that it knows even while it is cut
// off, or has just started. If a number went to another keyspace meanwhile, that node's clients
// would use the wrong keyspace.
Result<void> check_number_can_go(const Parts& parts, std::uint64_t number);

// Gives a keyspace another name, so that no user gains or loses access, and no write goes to
// another keyspace (decision 73).

Task<Result<Changed>> rename_keyspace(const Parts& parts, RenameKeyspace request, Call& call);

// A node that has missed a rename serves the keyspace under its former name. So another keyspace
// gets that name only if all nodes know of the rename.
Task<Result<void>> check_name_is_given_up(const Parts& parts, std::string name, Call& call);

}  // namespace distkv::admin
