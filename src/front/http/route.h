// How a route is declared. There is one way, for keys, for commands and for operators:
//
//     HttpRoute({"putNote", "PUT", "/v1/notes/{note}", Permission::kUser, "Stores a note."},
//               {parameters({"ttl X-Region"}), schema_of<schema::Octets>},  // What it takes.
//               {{200, {schema_of<NoteInfo>}}},                             // What it gives.
//               [this](const HttpTurn& turn) { return put_note(turn); })
//
// Everything else is derived from that. route_table.h finds the route by its method and path, and
// refuses any parameter that it does not take. caller.h checks its permission. openapi.cc writes
// its entry in /openapi.json, and the tests check real answers against that entry.
//
// Most routes do not spell out what they take and give. admin/api/operation.h derives both from the
// structs of a request and its answer, and gateway/coordination_calls.h from the words of a
// command.
//
// A route for GET answers HEAD, too. An error is a problem (problem.h), and is never declared.
#pragma once

#include "http/fields.h"
#include "model/explanation.h"
#include "service/counters.h"
#include "time/budget.h"
#include "wire/http/http_message.h"
#include "wire/http/http_target.h"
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
    // If set, the body is streamed: it continues with what this returns, until that is nullopt. The
    // request is destroyed by then, but the HttpCaller still exists.
    std::function<Task<std::optional<Bytes>>()> more = nullptr;
};

using HttpAnswer = std::function<Task<HttpReply>(const HttpTurn& turn)>;
// Checks the head of a request before its body is read, so `turn` has no body. Returns the refusal,
// or nullopt to go on.
using HttpRefuse = std::function<std::optional<HttpReply>(const HttpTurn& turn)>;

struct Endpoint {
    ByteView name;  // Of its function in a generated client: "getKey".
    ByteView method;
    ByteView path;  // "{name}" is a segment of any text.
    Permission permission = Permission::kClusterAdmin;
    ByteView help;                                       // One sentence.
    ByteView example = {};                               // Of the body, if that is JSON.
    std::size_t body_bytes_max = std::size_t{16} << 10;  // If the route takes a body at all.
};

// Returns the JSON Schema of a body. The body is JSON unless that has a `contentMediaType`.
using Schema = std::function<wire::Json()>;

struct Takes {
    // Those of the query and the headers. A segment of the path that is not among them is described
    // by the shared parameter of its name (schemas.h).
    Fields parameters = {};
    Schema body = nullptr;
};

struct Gives {
    int status = 200;
    std::vector<Schema> bodies = {};  // One for each media type.
    ByteView headers = {};            // Shared parameters, separated by blanks.
};

struct HttpRoute {
    HttpRoute(const Endpoint& endpoint, Takes its_takes, std::vector<Gives> its_gives,
              HttpAnswer its_answer, service::Measured its_measured = service::Measured::kNot,
              HttpRefuse its_refuse = nullptr);

    // The texts are copies, because some routes are made from a template, such as one per setting.
    Bytes name;
    Bytes method;
    Bytes path;
    Permission permission;
    Bytes help;
    Bytes example;
    std::size_t body_bytes_max;  // A longer body is refused.
    Takes takes;
    std::vector<Gives> gives;
    HttpAnswer answer;
    service::Measured measured;
    HttpRefuse refuse;

    [[nodiscard]] bool has_parameter(Field::Kind kind, ByteView wanted) const;
    // Returns the help, followed by how the body looks.
    [[nodiscard]] Bytes line() const;
};

HttpReply http_json(const wire::Json& json);  // As one line.
HttpReply http_text(Bytes text);

}  // namespace distkv::http
