// Makes one HTTP request. A node uses it to join a cluster, and the program to query one.
#pragma once

#include "http/problem.h"
#include "time/budget.h"
#include "world/world.h"

namespace distkv::admin {

inline constexpr std::string_view kTlsScheme = "tls://";

struct HttpText {
    std::string name;
    std::string value;
};

struct HttpQuestion {
    std::string endpoint;  // "host:port", or "tls://host:port".
    std::string method = "GET";
    std::string target = "/";
    std::string body = {};
    bool is_json = false;
    std::vector<HttpText> fields = {};           // Additional header fields.
    std::string host = {};                       // The server's name; if empty, the endpoint.
    Duration connects_within = Duration::max();  // If less than the budget.
};

struct HttpCallResult {
    int status = 0;
    Bytes body;
    std::vector<HttpText> fields = {};

    // Returns the error's own description (RFC 9457), or else its status.
    [[nodiscard]] std::string problem() const;
    [[nodiscard]] bool is_problem(http::Problem kind) const;
};

// Fails with kRetry if the server cannot be reached, and with kUnknown if it was asked and did not
// answer. A call on behalf of a client passes `hangs_up`. When that returns true, the call closes
// its own sending side too, so that the server notices, and still waits for the answer.
using HangsUp = std::function<Task<bool>()>;
Task<Result<HttpCallResult>> http_call(World& world, HttpQuestion question, time::Budget budget,
                                       HangsUp hangs_up = {});

}  // namespace distkv::admin
