// The gateway reads words as commands do.
#pragma once

#include "commands/words.h"

namespace distkv::gateway {

using commands::integer_in;
using commands::kNotAnInteger;
using commands::kSyntaxError;
using commands::lower_case;
using commands::matches;
using commands::quoted;
using commands::refuse;
using commands::says;

}  // namespace distkv::gateway
