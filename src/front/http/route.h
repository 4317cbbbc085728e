// An HTTP server answers from a table of routes. The code that builds the server may add to it.
//
//     routes.push_back({.method = "GET",
//                       .path = "/v1/cluster/nodes/{node}",
//                       .what = "Tells about a node.",
//                       .answer = [this](const HttpTurn& turn) { return tell(turn); },
//                       .name = "getNode",
//                       .answers = {{200, {"Node"}}}});
//
//     Task<HttpReply> Node::tell(const HttpTurn& turn) {
//         const Bytes& node = turn.target.segments[3];
//         ...
//         co_return http_json(...);  // or http_problem(Problem::kNoSuchPath, "...")
//     }
//
// A route for GET answers HEAD, too. An error is a problem: problem.h.
#pragma once

#include "model/explanation.h"
#include "service/counters.h"
#include "time/budget.h"
#include "wire/http/http_message.h"
#include "wire/http/http_target.h"
#include "wire/json.h"
#include "world/task.h"

namespace distkv::http {

class HttpCaller;

// Who may use a route. caller.h checks it before anything is done for a request.
enum class Permission : std::uint8_t {
    kAnyone,
    kUser,           // Any user. The route then asks the caller about keyspaces and keys.
    kMonitor,        // Read the state of the cluster, but no keys or values.
    kKeyspaceAdmin,  // Manage the keyspace that the request names.
    kClusterAdmin,   // Change nodes and regions, and fail over.
    kNode,           // Speak as a node of the cluster. The route itself checks that.
};

// One request, while it is answered. Its target has as many segments as the route's path.
struct HttpTurn {
    const wire::HttpRequest& request;
    const wire::HttpTarget& target;
    time::Budget budget;
    ByteView peer;  // The client's address.
    HttpCaller* caller = nullptr;
    model::Explanation* explanation = nullptr;  // Set if the request is explained or traced.
};

// The session adds the framing fields, Date and Cache-Control.
struct HttpReply {
    struct Field {
        Bytes name;
        Bytes value;
    };
    int status = 200;
    std::vector<Field> fields = {};
    Bytes body = {};
    // If set, the body goes on with what this returns, until it returns nullopt. The request is
    // gone by then, but not the caller.
    std::function<Task<std::optional<Bytes>>()> more = nullptr;
};

struct HttpRoute {
    Bytes method;
    Bytes path;  // "{name}" is a segment of any text.
    Bytes what;  // A one-line description.
    std::function<Task<HttpReply>(const HttpTurn& turn)> answer;
    Permission permission = Permission::kClusterAdmin;

    // Checks the head of a request before its body is read, so `turn` has no body. Returns the
    // refusal, or nullopt to go on.
    std::function<std::optional<HttpReply>(const HttpTurn& turn)> refuse = nullptr;
    std::size_t body_bytes_max = 0;  // A longer body is refused.
    service::Measured measured = service::Measured::kNot;

    // What it takes and gives. Each parameter, header and body is the name of a JSON Schema, in
    // `schemas` or else in schemas.cc. The views are of literals.
    struct Success {
        int status = 200;
        std::vector<ByteView> bodies = {};  // One for each media type.
        std::vector<ByteView> headers = {};
    };
    Bytes name = {};                // Of its function in a generated client: "getKey".
    std::vector<Bytes> query = {};  // Any other parameter is refused.
    std::vector<ByteView> headers = {};
    ByteView body = {};
    std::vector<Success> answers = {};
    std::function<wire::Json()> schemas = nullptr;  // Returns an object of schemas by name.
    Bytes json = {};                                // An example body, if the route takes JSON.

    // Returns `what`, followed by how the body looks.
    [[nodiscard]] Bytes line() const;
};

HttpReply http_json(Bytes json);
HttpReply http_text(Bytes text);

}  // namespace distkv::http
