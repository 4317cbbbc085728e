// Read members of a node's answer for display. A missing member is empty, zero or false.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "wire/json.h"

namespace distkv::cli {

std::string text_of(const wire::Json& object, std::string_view name);  // Also takes a number.
std::uint64_t number_of(const wire::Json& object, std::string_view name);
bool is_yes(const wire::Json& object, std::string_view name);
wire::Json::Array items_of(const wire::Json& object, std::string_view name);

// "us-east, eu-west"
std::string list_of(const wire::Json& object, std::string_view name);

// Words for rpo_ms and rpo_writes: "0", "130 ms, 4 writes", "unknown".
std::string rpo_text(const wire::Json& object);
// What that can grow to if the home is cut off: "8,130 ms, about 250 writes"; empty if it cannot.
std::string rpo_cut_off_text(const wire::Json& object);

}  // namespace distkv::cli
