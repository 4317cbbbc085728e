#include "node/clients/served_snapshot.h"

#include "node/clients/children.h"
#include "partition/write/ticks.h"

namespace distkv::node {

txn::Snapshot& ServedSnapshot::snapshot_in(KeyspaceId holder) {
    return snapshot_ ? *snapshot_
                     : snapshot_.emplace(parts_, holder, partition::end_of_tick(as_of_));
}

// The partitions refuse a later command's key that is in another child.
Task<Result<model::Reply>> ServedSnapshot::run(std::vector<model::Op> ops, time::Budget budget) {
    txn::Snapshot& snapshot = snapshot_in(CO_TRY(holder_of(state_, keyspace_, ops)));
    co_return co_await snapshot.run(std::move(ops), budget);
}

Task<Result<Hlc>> ServedSnapshot::commit(model::Context context, service::Isolation isolation) {
    if (consistency::is_scratch(context.level)) {
        co_return consistency::needs_replicas("COMMIT");
    }
    co_return co_await snapshot_in(keyspace_).commit(
        std::move(context), isolation == service::Isolation::kSerializable);
}

}  // namespace distkv::node
