// `distkv advise ...`: which level and mode suit some data, and what they cost.
#pragma once

#include "cli/admin/verbs.h"

namespace distkv::cli::advise {

void add_verbs(AdminVerbs& verbs);

}  // namespace distkv::cli::advise
