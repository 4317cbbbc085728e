// Commands and their replies as JSON, for commands_route.h. docs/reference/http.md has the rules.
#pragma once

#include "http/route.h"
#include "http/schemas.h"
#include "wire/resp/resp_reply.h"

namespace distkv::gateway {

// The body of a request: {"command": [...]}, or {"commands": [[...], ...], "atomic": true}.
struct CommandBatch {
    // The replies of all commands are in memory at once.
    static constexpr std::size_t kCommandsMax = 1000;
    // Kept small: a body is parsed whole before any other client is served.
    static constexpr std::size_t kBodyBytesMax = std::size_t{1} << 20;

    std::vector<std::vector<Bytes>> commands;  // None is empty.
    bool is_single = false;
    bool is_atomic = false;
    std::vector<Bytes> exec = {"EXEC"};  // The command that ends an atomic batch.

    // Takes the words of guards (http/guards.h). With a guard, several commands are atomic.
    void guard_with(std::span<const ByteView> words);
};
Result<CommandBatch> parse_batch(ByteView body);

// `where` names the value in errors.
Result<Bytes> word_in(const wire::Json& word, const std::string& where);
Result<std::vector<Bytes>> words_in(const wire::Json& command, const std::string& where);

wire::Json reply_json(const wire::RespValue& reply);

// Returns the problem for an error reply, such as "WRONGTYPE Operation against ...".
http::HttpReply command_problem(ByteView error);

// Returns the answer to the request. `replies` has one for each command; if the batch is atomic,
// also those of MULTI and EXEC.
http::HttpReply batch_answer(const CommandBatch& batch,
                             const std::vector<wire::RespValue>& replies);

namespace schema {

using http::between;
using http::Fields;
using http::schema::has;
using http::schema::may_have;

struct Name {  // Any bytes: a string, or {"$base64": ...} if they are not UTF-8.
    static wire::Json schema();
};
struct Command {
    static wire::Json schema();
};
struct Reply {
    static wire::Json schema();
};
struct CommandRequest {
    static Fields fields();
};
struct CommandAnswer {
    static Fields fields();
};

}  // namespace schema

}  // namespace distkv::gateway
