// Handlers read words, and write replies, as commands do.
#pragma once

#include "commands/say_values.h"
#include "commands/words.h"

namespace distkv::resp {

using commands::in_quotes;
using commands::integer_in;
using commands::kNotAnInteger;
using commands::kSyntaxError;
using commands::lower_case;
using commands::matches;
using commands::refuse;
using commands::say_array;
using commands::say_map;
using commands::say_value;
using commands::say_values;
using commands::says;

}  // namespace distkv::resp
