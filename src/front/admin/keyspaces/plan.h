// Turns the settings that an operator has named into a command for the directory.
#pragma once

#include "admin/api/keyspaces.h"
#include "admin/routes/routes.h"

namespace distkv::admin {

Result<directory::CreateKeyspace> command_for(const Parts& parts, const CreateKeyspace& request);
Result<directory::Command> command_for(const Parts& parts, const ChangeSetting& request);

}  // namespace distkv::admin
