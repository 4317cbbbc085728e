// An anchor: the statements of all nodes about one keyspace, kept where they cannot change it.
// Only the program takes one.
#pragma once

#include "admin/copies_client.h"
#include "audit/api.h"

namespace distkv::audit {

struct Anchor {
    std::string keyspace;
    std::vector<Statement> statements;
    Fields fields() { return {{"keyspace", keyspace}, {"statements", statements}}; }
};

struct Client {
    World& world;
    admin::CopiesClient::Send send;
    std::string keyspace;
    std::function<void(std::uint64_t slots_done)> progress = [](std::uint64_t) {};

    template <class Request, class Answer>
    Task<Result<Answer>> ask(admin::Operation<Request, Answer> operation,
                             std::type_identity_t<Request> request) const {
        co_return admin::answer_in(
            operation, CO_TRY(co_await send(admin::question_for(operation, request, {}))));
    }
};

std::string identity_of(base::ClusterId cluster, KeyspaceId keyspace);

// Joins all pages. With `insists`, it fails unless each partition is signed up to now.
Task<Result<StatementPage>> all_statements(const Client& client, bool insists);

Task<Result<Anchor>> take_anchor(const Client& client);

}  // namespace distkv::audit
