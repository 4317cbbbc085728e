#include "txn/snapshot.h"

#include "commands/evaluate.h"
#include "model/hidden.h"
#include "model/slot.h"
#include "world/scope.h"

namespace distkv::txn {

namespace {

// It stays in memory for as long as a client likes, so it may hold less than a request reads.
constexpr std::size_t kSnapshotBytesMax = std::size_t{64} << 20;

// Returns an operation that counts as a write but changes nothing. A strong commit needs one,
// because only a request that writes waits for a second region.
model::Op write_of_nothing(ByteView key) {
    return {Bytes(model::is_hidden(key) ? model::name_in(key) : key),
            model::Expire{.lifetime = {.kind = model::Lifetime::Kind::kKeeps}}};
}

}  // namespace

Snapshot::Snapshot(const Parts& parts, KeyspaceId keyspace, Hlc as_of)
    : parts_(parts),
      keyspace_(keyspace),
      as_of_(as_of.end_of_micro()),
      fetched_(parts.partitions.replicas.store().interpreter(), kSnapshotBytesMax),
      shown_(as_of_) {
    writes_.replay = {.seed = parts.world.rng().next(), .as_of = as_of_};
}

// Sums of real numbers depend on the origins of their terms. So this run has the origin that the
// commit will have: that of the first write's partition.
Run::Start Snapshot::start_for(const model::Request& next) const {
    const model::Request& first = writes_.ops.empty() ? next : writes_;
    const auto origin = origins_.find(first_slot_of(partitions_, *first.slot()));
    return {.now = as_of_,
            .first = {Hlc{as_of_.word + 1},
                      origin == origins_.end() ? model::Origin{{1}, 1} : origin->second},
            .seen = seen_};
}

Result<void> Snapshot::run_writes_again(const Run::Start& start) {
    start_ = start;
    run_.emplace(fetched_, start);
    if (!writes_.ops.empty()) {
        static_cast<void>(TRY(run_->add(writes_.ops, writes_.replay->seed)));
    }
    return {};
}

// The workspace is kept from one command to the next, unless a command spoils it. So the keys that
// a command names are fetched before it runs.
Task<Result<model::Reply>> Snapshot::run(std::vector<model::Op> ops, time::Budget budget) {
    model::Request request{.context = {.keyspace = keyspace_}, .ops = std::move(ops)};
    CO_TRY(model::check(request));
    if (partitions_.empty()) {
        partitions_ = CO_TRY(parts_.coordinator.partitions_of(keyspace_));
    }
    for (;; CO_TRY(co_await fetch(budget))) {
        if (!fetched_.want_named_keys(request)) {
            continue;
        }
        const Run::Start start = start_for(request);
        const bool is_fresh = !run_ || start != start_;
        Result<void> ready = is_fresh ? run_writes_again(start) : Result<void>();
        Result<model::Reply> reply =
            ready ? run_->add(request.ops, writes_.replay->seed + writes_.ops.size())
                  : std::unexpected(std::move(ready).error());
        if (reply && fetched_.missing().empty()) {
            reply->at = reply->transacted = shown_;
            CO_TRY(note_writes(std::move(request), *reply));
            co_return reply;
        }
        run_.reset();
        // In a workspace that was not fresh, earlier reads may have used up a limit.
        if (is_fresh && fetched_.missing().empty()) {
            co_return reply;
        }
    }
}

Result<void> Snapshot::note_writes(model::Request request, const model::Reply& reply) {
    if (!request.writes()) {
        return {};
    }
    for (model::Op& op : request.ops) {
        written_bytes_ += model::bytes_of(op);
        writes_.ops.push_back(std::move(op));
    }
    writes_.replay->digest = digest_of(reply.answers, writes_.replay->digest);
    if (writes_.ops.size() > base::limits::kCommandElementsMax ||
        written_bytes_ > base::limits::kValueBytesMax) {
        return fail(Errc::kInvalid,
                    "the transaction is too large: it may have {} writes, of {} "
                    "bytes together",
                    base::limits::kCommandElementsMax, base::limits::kValueBytesMax);
    }
    return {};
}

Task<Result<void>> Snapshot::fetch(time::Budget budget) {
    Result<void> all;
    const auto fetch_one = [&](SlotId partition, WantedKeys keys) -> Task<void> {
        if (Result<void> one = co_await fetch_from(partition, std::move(keys), budget); !one) {
            all = std::move(one);
        }
    };
    world::Scope calls(parts_.world.scheduler());
    for (auto& [partition, keys] : by_partition(partitions_, fetched_.take_missing())) {
        calls.spawn("fetch_past", fetch_one(partition, std::move(keys)));
    }
    co_await calls.join();
    // After a split, the next run misses the same keys, and asks the halves for them.
    if (!all && all.error().code == Errc::kRetry && !moved_to_) {
        auto now = CO_TRY(parts_.coordinator.partitions_of(keyspace_));
        all = std::exchange(partitions_, now) != now ? Result<void>() : all;
    }
    co_return all;
}

Task<Result<void>> Snapshot::fetch_from(SlotId partition, WantedKeys keys, time::Budget budget) {
    partition::TxnCall call{.keyspace = keyspace_,
                            .slot = partition,
                            .attempt = {.sequence = as_of_.word},
                            .step = partition::FetchPast{as_of_, std::move(keys)}};
    partition::TxnReply reply;
    do {
        reply = CO_TRY(co_await parts_.coordinator.ask_partition(call, budget));
    } while (reply.status == partition::TxnReply::Status::kBusy);
    if (reply.status == partition::TxnReply::Status::kLost) {
        moved_to_ = reply.at;
        co_return fail(Errc::kRetry, "the moment is within the timestamps of a request");
    }
    seen_.join(reply.fetched.seen);
    origins_[partition] = reply.fetched.origin;
    shown_ = std::max(shown_, reply.at);
    co_return fetched_.add(std::move(reply.fetched.keys));
}

// A snapshot is serializable by itself, so a transaction that has changed nothing checks nothing.
// A strong commit promises more: that a second region has what it has found. Its client may be
// repeating a commit whose outcome it does not know, and have found its own earlier write.
Task<Result<Hlc>> Snapshot::commit(model::Context context, bool checks_reads) {
    const bool is_strong = context.write_level == model::WriteLevel::kStrong;
    if (is_strong && writes_.ops.empty() && !fetched_.names().empty()) {
        static_cast<void>(CO_TRY(co_await run(
            std::vector(1, write_of_nothing(fetched_.names().front())), context.budget)));
    }
    if (writes_.ops.empty()) {
        co_return shown_;
    }
    CO_TRY(run_writes_again(start_for(writes_)));
    if (!run_->has_changes() && !is_strong) {
        co_return shown_;
    }
    checks_reads = checks_reads || !run_->has_changes();
    std::vector<Bytes> keys =
        checks_reads && !MUTANT(txn_commit_ignores_reads) ? fetched_.names() : run_->opened();
    // The first watched key chooses the decider.
    const Bytes first(writes_.first_key());
    std::erase(keys, first);
    keys.insert(keys.begin(), first);
    for (Bytes& key : keys) {
        const model::Version then = commands::version_of(*fetched_.at(key).core, as_of_);
        writes_.watched.push_back({std::move(key), {as_of_, then.origin}});
    }
    writes_.context = std::move(context);
    writes_.context.keyspace = keyspace_;
    CHECK(writes_.first_key() == first, "the decider's origin is the one that the runs have used");
    const model::Reply reply = CO_TRY(co_await parts_.coordinator.execute(std::move(writes_)));
    if (reply.watched_changed) {
        co_return model::conflict("a key that it has used has changed since it began");
    }
    co_return reply.at;
}

}  // namespace distkv::txn
