// Idempotency keys, locks, reservations, ids, sagas and event streams over HTTP. Each call is the
// http::Endpoint that every route has, with the RESP command that it stands for. What the route
// takes follows from the words of that command. A node serves the rows, and the program's verbs
// send them.
#pragma once

#include "http/problem.h"
#include "resp/server.h"

namespace distkv::gateway {

struct CoordinationCall : http::Endpoint {
    // A word of the command, or a keyword with its value.
    struct Argument {
        enum class Location : std::uint8_t { kPath, kQuery, kBody, kIfMatch };

        ByteView keyword;
        ByteView name;       // Empty: the keyword stands alone.
        ByteView otherwise;  // The default value, if it has one.
        bool is_optional = false;
        Location location = Location::kPath;
    };

    // "LIST {after=0} [MATCH {match}]". A value is in the path if that names it. The others are in
    // the query of a GET, or else in the JSON body. {If-Match} is the tag in that header.
    ByteView command;
    // The schema of the answer. A reply that is no map becomes its first member.
    // Without a schema, the answer is 204.
    wire::Json (*answer)() = nullptr;

    // What it means if the reply is null; or 0, where that would be a 204.
    struct Refusal {
        http::Problem kind = http::Problem::kNoSuchName;
        ByteView detail = "nothing of that kind has that name in this keyspace";
    };
    Refusal refusal = {};

    [[nodiscard]] std::vector<Argument> arguments() const;
    // IDEMPOTENT and FENCE can stand before a command that is one request to the cluster.
    [[nodiscard]] bool takes_guards() const;
    [[nodiscard]] bool lists() const { return command.contains(" LIST "); }
};

std::span<const CoordinationCall> coordination_calls();

// Describes an argument. Its help, which is also that of the program's option, is a C string.
const http::Field& call_argument(ByteView name);
bool is_integer_argument(ByteView name);

// Each route runs its command as POST /v1/commands would. The service must outlive the routes.
std::vector<http::HttpRoute> coordination_routes(resp::RespService& service);

}  // namespace distkv::gateway
