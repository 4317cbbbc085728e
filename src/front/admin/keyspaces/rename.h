// Gives a keyspace another name, so that no user gains or loses access, and no write goes to
// another keyspace (decision 73).
#pragma once

#include "admin/api/keyspaces.h"
#include "admin/routes/routes.h"

namespace distkv::admin {

Task<Result<Changed>> rename_keyspace(const Parts& parts, RenameKeyspace request, Call& call);

// A node that has missed a rename serves the keyspace under its former name. So another keyspace
// gets that name only if all nodes know of the rename.
Task<Result<void>> check_name_is_given_up(const Parts& parts, std::string name, Call& call);

}  // namespace distkv::admin
