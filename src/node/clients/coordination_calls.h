// Idempotency keys, locks, reservations, ids, sagas and event streams over HTTP. Each call is a row
// that says which RESP command it stands for. coordination_routes.h serves the rows, and the
// program's verbs send them.
#pragma once

#include "http/problem.h"
#include "wire/json.h"

namespace distkv::node {

struct CoordinationCall {
    // A word of the command, or a keyword with its value.
    struct Argument {
        enum class Location : std::uint8_t { kPath, kQuery, kBody, kIfMatch };

        ByteView keyword;
        ByteView name;       // Empty: the keyword stands alone.
        ByteView otherwise;  // The default value, if it has one.
        bool is_optional = false;
        Location location = Location::kPath;
    };

    ByteView name;
    ByteView method;
    ByteView path;
    // "LIST {after=0} [MATCH {match}]". A value is in the path if that names it. The others are in
    // the query of a GET, or else in the JSON body. {If-Match} is the tag in that header.
    ByteView command;
    // The schema of the reply, or of each item of a LIST. A reply that is no map becomes its first
    // member. Without a schema, the answer is 204.
    ByteView answer;
    ByteView what;
    ByteView example = {};  // Of the body.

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

// Returns the JSON Schema of an argument or an answer.
const wire::Json& coordination_schema(ByteView name);

}  // namespace distkv::node
