// Parses and prints how long a keyspace keeps its history: "90s", "15m", "24h", "30d", "forever".
#pragma once

#include "base/prelude.h"

namespace distkv::admin {

// Returns milliseconds, or directory::kForEver.
Result<std::uint64_t> parse_history(std::string_view text);

// Uses the largest unit that leaves no remainder.
std::string history_text(std::uint64_t history_ms);

}  // namespace distkv::admin
