// Records the steps of a request that says ?explain=true, or is part of its caller's trace.
#pragma once

#include "http/route.h"
#include "service/service.h"

namespace distkv::http {

// Only routes that take the parameter `explain` are recorded.
bool is_recorded(const service::Service& service, const HttpTurn& turn, const HttpRoute& route);

// Answers by the route. With ?explain=true, the answer gets the member "explanation".
Task<HttpReply> answer_recorded(service::Service& service, HttpTurn turn, const HttpRoute& route);

}  // namespace distkv::http
