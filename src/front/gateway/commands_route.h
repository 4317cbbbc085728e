// POST /v1/commands/{keyspace} runs Redis commands. Each request gets a RESP session of its own,
// over a stream in memory, so its commands pass the same gate as those of any Redis client.
#pragma once

#include "gateway/command_json.h"
#include "http/context.h"
#include "http/route.h"
#include "resp/server.h"

namespace distkv::gateway {

// The service must outlive the route.
http::HttpRoute commands_route(resp::RespService& service);
// POST /v1/txn/{keyspace} is the same with "atomic":true.
http::HttpRoute whole_transaction_route(resp::RespService& service);

// ---- For other routes that run commands

// Parses the body, and refuses commands that do not exist, or need a connection.
Result<CommandBatch> commands_in(const http::HttpTurn& turn);

using BatchAnswer =
    std::function<http::HttpReply(const CommandBatch&, const std::vector<wire::RespValue>&)>;
struct BatchRun {
    CommandBatch batch;
    BatchAnswer answer = batch_answer;
    // The interactive transaction that the commands begin, continue or end.
    std::optional<resp::OpenSnapshot>* open = nullptr;
};
// Runs the commands as the caller, in the session of `context`, which it brings up to date.
Task<http::HttpReply> run_batch(resp::RespService& service, const http::HttpTurn& turn,
                                http::HttpContext& context, BatchRun run);

}  // namespace distkv::gateway
