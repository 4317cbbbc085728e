// Turns the settings that an operator has named into a command for the directory.
#pragma once

#include "admin/api/keyspaces.h"
#include "admin/routes/routes.h"

namespace distkv::admin {

Result<directory::CreateKeyspace> command_for(const Parts& parts, const CreateKeyspace& request);
Result<directory::Command> command_for(const Parts& parts, const ChangeSetting& request);

// A node serves the database numbers that it knows, also while it is cut off and just after a
// start. If a number went to another keyspace without it, its clients would use the wrong one.
Result<void> check_number_can_go(const Parts& parts, std::uint64_t number);

}  // namespace distkv::admin
