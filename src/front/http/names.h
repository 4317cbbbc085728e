// Errors about the names that a request uses: of parameters, members and settings.
#pragma once

#include "wire/json.h"

namespace distkv::http {

// "a, b or c"
std::string alternatives(const std::vector<std::string>& names);

// "unknown setting 'histroy'; did you mean 'history'?"
Error unknown_name(std::string_view kind, std::string_view name,
                   const std::vector<std::string>& known);
Error repeated_name(std::string_view kind, std::string_view name);

// Refuses a body that is no object, or has an unknown or repeated member.
Result<void> check_members(const wire::Json& body, const std::vector<std::string>& known);

}  // namespace distkv::http
