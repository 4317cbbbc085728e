// Handlers read words as commands do.
#pragma once

#include "commands/words.h"

namespace distkv::resp {

using commands::in_quotes;
using commands::integer_in;
using commands::kNotAnInteger;
using commands::kSyntaxError;
using commands::lower_case;
using commands::matches;
using commands::refuse;
using commands::says;

}  // namespace distkv::resp
