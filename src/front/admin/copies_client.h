// Calls /v1/copies of one keyspace (service/copies.h). Each call may be repeated, so it is: while a
// node or a partition does not answer, for up to a minute.
#pragma once

#include "admin/http_call.h"
#include "service/copies.h"

namespace distkv::admin {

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

}  // namespace distkv::admin
