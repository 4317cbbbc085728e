// The calls that the program makes to a node while it moves keys in or out.
#pragma once

#include "admin/api/backups.h"
#include "admin/copies_client.h"

namespace distkv::admin {

using Settings = std::vector<std::string>;  // "history=24h"

// Returns "24h" for "history", or "".
std::string value_in(const Settings& settings, std::string_view name);

class Calls {
public:
    Calls(World& world, CopiesClient::Send send) : world_(world), send_(std::move(send)) {}

    [[nodiscard]] World& world() const { return world_; }
    [[nodiscard]] CopiesClient copies(std::string keyspace) const {
        return {world_, send_, std::move(keyspace)};
    }

    // Returns a success. Once the node has answered, a call is repeated for up to a minute.
    // kInvalid: the node refuses. kNotFound: there is no such keyspace.
    Task<Result<HttpCallResult>> send(HttpQuestion question);

    template <class Request, class Answer>
    Task<Result<Answer>> ask(Operation<Request, Answer> operation,
                             std::type_identity_t<Request> request) {
        const HttpCallResult said =
            CO_TRY(co_await send(question_for(operation, std::move(request), {})));
        co_return answer_in(operation, said);
    }

    Task<Result<Settings>> settings_of(std::string keyspace);
    // On success the node goes by the new setting.
    Task<Result<void>> set(std::string keyspace, std::string word);
    Task<Result<void>> create(std::string keyspace, Settings settings);

private:
    World& world_;
    CopiesClient::Send send_;
    bool has_answered_ = false;
};

}  // namespace distkv::admin
