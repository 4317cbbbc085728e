// Commands and their replies as JSON, for commands_route.h. docs/reference/http.md has the rules.
#pragma once

#include <span>
#include <vector>

#include "http/route.h"
#include "wire/resp/resp_reply.h"

namespace distkv::node {

// The body of a request: {"command": [...]}, or {"commands": [[...], ...], "atomic": true}.
struct CommandBatch {
    // The replies of all commands are in memory at once.
    static constexpr std::size_t kCommandsMax = 1000;

    std::vector<std::vector<base::Bytes>> commands;  // None is empty.
    bool is_single = false;
    bool is_atomic = false;
    std::vector<base::Bytes> exec = {"EXEC"};  // The command that ends an atomic batch.

    // Takes the words of guards (http/guards.h). With a guard, several commands are atomic.
    void guard_with(std::span<const base::ByteView> words);
};
base::Result<CommandBatch> parse_batch(base::ByteView body);

// Returns the problem for an error reply, such as "WRONGTYPE Operation against ...".
http::HttpReply command_problem(base::ByteView error);

// Returns the answer to the request. `replies` has one for each command; if the batch is atomic,
// also those of MULTI and EXEC.
http::HttpReply batch_answer(const CommandBatch& batch,
                             const std::vector<wire::RespValue>& replies);

// For HttpRoute::schemas: "CommandRequest" and "CommandAnswer".
wire::Json command_schemas();

}  // namespace distkv::node
