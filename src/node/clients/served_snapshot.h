// An interactive transaction of a client. Its first command decides in which child it runs.
#pragma once

#include "service/snapshot.h"
#include "txn/snapshot.h"

namespace distkv::node {

class ServedSnapshot final : public service::Snapshot {
public:
    ServedSnapshot(const txn::Parts& parts, const directory::State& state, KeyspaceId keyspace,
                   Hlc as_of)
        : parts_(parts), state_(state), keyspace_(keyspace), as_of_(as_of) {}

    Task<Result<model::Reply>> run(std::vector<model::Op> ops, time::Budget budget) override;
    Task<Result<Hlc>> commit(model::Context context, service::Isolation isolation) override;
    [[nodiscard]] std::size_t bytes() const override { return snapshot_ ? snapshot_->bytes() : 0; }

private:
    txn::Snapshot& snapshot_in(KeyspaceId holder);

    const txn::Parts& parts_;
    const directory::State& state_;
    KeyspaceId keyspace_;
    Hlc as_of_;
    std::optional<txn::Snapshot> snapshot_;
};

}  // namespace distkv::node
