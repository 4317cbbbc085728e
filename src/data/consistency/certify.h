// Says which level an answer has reached. It may be stronger than the one that was asked for.
#pragma once

#include "model/request.h"

namespace distkv::consistency {

// Who has answered, as the client's node knows it.
struct Responder {
    NodeId node;
    std::uint64_t replicas = 1;  // Of that node's branch.
    std::optional<Duration> epsilon = {};
    std::vector<std::string> regions = {};  // For a write: those that have it, sorted.
};

model::Certificate certify(const model::Request& request, const model::Reply& reply,
                           Responder responder);

// Merges in another part of the same answer. The weaker part counts.
void add_part(model::Certificate& whole, const model::Certificate& part);

}  // namespace distkv::consistency
