// What the workloads share that call the admin API from a client's machine.
#pragma once

#include "admin/api/operation.h"
#include "admin/http_call.h"
#include "workloads/testbed.h"

namespace distkv::workloads {

// Returns the nodes that run and are members, so that they must answer after the healing.
inline std::vector<NodeId> serving_nodes(const Testbed& bed) {
    std::vector<NodeId> nodes;
    for (const auto& [node, running] : bed.up) {
        const directory::Member* const member = bed.newest_directory()->find(node);
        if (member != nullptr && !member->is_removed() && !bed.dead().contains(node)) {
            nodes.push_back(node);
        }
    }
    return nodes;
}

inline NodeId any_server(const Testbed& bed, base::Rng& rng) {
    return {1 + rng.below(bed.layout.servers)};
}

// Tries once. Some workload must have given the node its HTTP endpoint.
template <class Request, class Answer>
Task<Result<Answer>> call_node(World& world, NodeId node,
                               admin::Operation<Request, Answer> operation,
                               std::type_identity_t<Request> request) {
    const auto budget = time::Budget::starting(world.mono_now(), std::chrono::seconds(6));
    admin::HttpQuestion question = question_for(operation, request, http_endpoint_of(node));
    const auto said = CO_TRY(co_await admin::http_call(world, std::move(question), budget));
    if (said.status != 200) {
        co_return fail(Errc::kRetry, said.body);
    }
    co_return answer_in(operation, said);
}

}  // namespace distkv::workloads
