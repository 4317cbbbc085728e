// Replies as text, in three forms. Only the first is safe for a terminal.
#pragma once

#include "wire/json.h"
#include "wire/resp/resp_reply.h"

namespace distkv::cli {

// As redis-cli shows it, in lines. A value is quoted so that it can be typed again.
std::string reply_for_people(const wire::RespValue& reply);

// The bytes of each value, and a newline. Null is an empty line.
std::string reply_as_bytes(const wire::RespValue& reply);

// A value that is not UTF-8 becomes {"base64":"..."}, and an error {"error":"..."}.
wire::Json reply_as_json(const wire::RespValue& reply);

}  // namespace distkv::cli
