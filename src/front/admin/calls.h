// The calls that the program makes to a node while it moves keys in or out.
#pragma once

#include "admin/api/backups.h"
#include "admin/http_call.h"
#include "service/copies.h"

namespace distkv::admin {

// Calls /v1/copies of one keyspace (service/copies.h). All these calls are idempotent. So while a
// node or a partition does not answer, they are repeated for up to a minute.

class CopiesClient {
public:
    // Sends a question, after adding the endpoint and the login. An error of kInvalid is not
    // retried.
    using Send = std::function<Task<Result<HttpCallResult>>(HttpQuestion)>;

    CopiesClient(World& world, Send send, std::string keyspace)
        : world_(world), send_(std::move(send)), keyspace_(std::move(keyspace)) {}

    // kSessionLost: a failover has lost what the cursor has passed. kInvalid: the cursor is too old
    // or of another keyspace, or the node refuses for another reason. kNotFound: no such keyspace.
    Task<Result<service::CopyPage>> read(std::string from, Duration patience = {}) const;

    Task<Result<service::CopyPage>> read(const service::NamedKeys& named) const;

    Task<Result<void>> put_note(std::string name, Bytes text) const;
    Task<Result<void>> fill(const commands::Fill& batch) const;
    Task<Result<commands::FillCursor>> fill_cursor() const;
    // Hidden keys count too, such as locks and sequences.
    Task<Result<bool>> is_empty() const;
    // Like is_empty(), but escrow counters do not count, because no client can remove them.
    Task<Result<bool>> is_flushed() const;
    // Removes all keys and cursors. The keyspace must be primary and closed.
    Task<Result<void>> empty() const;

private:
    Task<Result<bool>> has_only(bool (*fits)(const model::Change&)) const;
    Task<Result<Bytes>> call(HttpQuestion question) const;
    Task<Result<void>> change(HttpQuestion question) const;

    World& world_;
    Send send_;
    std::string keyspace_;
};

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

    // Returns only answers with the status 200. A call that fails is repeated for up to a minute,
    // but only if the node has ever answered, so that a wrong address fails at once. kInvalid means
    // that the node refuses, and kNotFound that there is no such keyspace.
    Task<Result<HttpCallResult>> send(HttpQuestion question);

    template <class Request, class Answer>
    Task<Result<Answer>> ask(Operation<Request, Answer> operation,
                             std::type_identity_t<Request> request) {
        const HttpCallResult said =
            CO_TRY(co_await send(question_for(operation, std::move(request), {})));
        co_return answer_in(operation, said);
    }

    Task<Result<Settings>> settings_of(std::string keyspace);
    // When this returns, the node that was asked has caught up with the new setting.
    Task<Result<void>> set(std::string keyspace, std::string word);
    Task<Result<void>> create(std::string keyspace, Settings settings);

private:
    World& world_;
    CopiesClient::Send send_;
    bool has_answered_ = false;
};

}  // namespace distkv::admin
