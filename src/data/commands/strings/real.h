// Numbers as INCRBYFLOAT reads and writes them.
//
// They are long doubles, as in Redis: clients compare replies digit by digit, and decimal
// arithmetic would differ where Redis is inexact. The result may differ between machines: only the
// leader adds, and it replicates the text of the sum. Nothing depends on a locale.
#pragma once

#include "base/prelude.h"

namespace distkv::commands {

// Parses what strtold does, without surrounding blanks: "1", "+.5e3", "0x1p-2", "inf". Returns
// nullopt if the text is no number, or is out of range. (Redis takes numbers between 1e-4950 and
// 3e-4932, which it then prints as 0.)
std::optional<long double> parse_real(ByteView text);

// Prints at most 17 decimals, with no exponent and no trailing zeros. The number must be finite.
Bytes print_real(long double number);

}  // namespace distkv::commands
