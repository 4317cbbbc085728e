// The calls that the program makes to a node while it moves keys in or out.
#pragma once

#include "admin/api/backups.h"
#include "admin/http_call.h"
#include "service/copies.h"

namespace distkv::admin {

// Calls /v1/copies of one keyspace (service/copies.h). Each call may be repeated, so it is: while a
// node or a partition does not answer, for up to a minute.

class CopiesClient {
public:
    // It adds the endpoint and the login. Its kInvalid is final.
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
    // The same, but escrow counters do not count, since no client can remove them.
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
