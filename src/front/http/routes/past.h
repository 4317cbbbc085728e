// The versions of a key as JSON: what GET /v1/kv/{keyspace}/{key}?history=true answers.
#pragma once

#include "http/route.h"
#include "model/past.h"
#include "wire/json.h"

namespace distkv::http {

// Adds the bytes under `name` if they are text, else in base64: "key" or "key_base64".
void add_bytes(wire::Json::Object& into, std::string name, ByteView bytes);

HttpReply say_past(ByteView key, const model::PastPage& page);

}  // namespace distkv::http
