// The routes that every HTTP server has. The service must outlive them.
#pragma once

#include "http/problem.h"
#include "http/route.h"
#include "http/schemas.h"
#include "http/server.h"
#include "service/service.h"
#include "wire/json.h"

namespace distkv::http {

// One key as one resource: GET, PUT and DELETE of /v1/kv/{keyspace}/{key}. The body is the value.
std::vector<HttpRoute> kv_routes(service::Service& service);

// The keys of a keyspace, in pages.
HttpRoute keys_route(service::Service& service);

// GET /v1/feeds/{keyspace}: the changes of a keyspace, as pages of JSON or as server-sent events.
HttpRoute feeds_route(service::Service& service);

// /v1/copies: the calls of `distkv backup`, `restore`, `import` and `export` (service/copies.h).
std::vector<HttpRoute> copies_routes(service::Service& service);

// /health, /metrics and /v1/problems/{kind}.
std::vector<HttpRoute> node_routes(service::Service& service, NodeHooks node);

// Serves the console to clients that ask for one, as browsers do; `for_programs` answers all
// others.
HttpAnswer for_browsers(HttpAnswer for_programs);

// GET /page/{file}: the files of the console.
HttpRoute page_files_route();

// ---- What these routes share

// Adds the bytes under `name` if they are text, else in base64: "key" or "key_base64".
void add_bytes(wire::Json::Object& into, std::string name, ByteView bytes);

// Reads one key at the level of the context. All answers are of one moment.
Task<Result<model::Reply>> http_read(service::Service& service, model::Context context,
                                     std::vector<model::Op> ops);

// The answer for a key that exists, if its model::Get has failed.
HttpReply no_single_string(const model::KeyInfo& info, const model::OpReply& got);

}  // namespace distkv::http
