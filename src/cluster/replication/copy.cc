// Sends a full copy of a home to a branch that cannot continue from the log.

#include "replication/replicator.h"

namespace distkv::replication {

namespace {

constexpr Duration kCopyAgainAfter = 100ms;
// A lost piece holds up its copy, and in sync mode the writes, so a small one gets less time.
constexpr Duration kPieceTimeout = 10s;
constexpr Duration kTimeForFullPiece = 20s;                // On top of that.
constexpr std::size_t kPieceBytes = std::size_t{1} << 20;  // One piece per copy is in flight.
constexpr int kCopiesMax = 16;

}  // namespace

void Replicator::begin_copies() {
    for (auto& [follower, target] : targets_) {
        if (target.sent == 0 && !target.copies && copying_ < kCopiesMax &&
            target.again <= parts_.world.mono_now()) {
            target.copies = true;
            ++copying_;
            under_way_.spawn("copy", copy(follower, target));
        }
    }
}

Task<void> Replicator::copy(GroupId follower, Target began) {
    CHECK(began.copies);
    CHECK(began.sent == 0, "a branch that can go on from the log gets no copy");
    CHECK(copying_ <= kCopiesMax);
    const Result<std::uint64_t> copied = co_await copy_all(follower, began);
    CHECK(copying_ > 0);
    --copying_;
    const auto found = targets_.find(follower);
    if (found == targets_.end() || found->second.term != began.term ||
        found->second.epoch != began.epoch) {
        co_return;
    }
    Target& target = found->second;
    target.copies = false;
    ++target.round;
    // All that was written during a long copy may be more than the log keeps for a laggard. Without
    // those entries the branch would need the next copy at once, and so on for ever. A branch that
    // is dead, or slower than the writers, must not fill the disk, so its lag may only double.
    const multiraft::GroupView* const source = parts_.host.find(began.source);
    target.pinned_lag_max = copied && source != nullptr
                                ? 2 * (std::max(source->applied.at.index, *copied) - *copied)
                                : 0;
    keep_logs();
    if (copied) {
        target.sent = *copied;
        target.heard_at = parts_.world.mono_now();
        parts_.world.log().info("branch_copied", {{"group", follower}, {"as_of", *copied}});
        co_return;
    }
    target.sent.reset();
    target.again = parts_.world.mono_now() + kCopyAgainAfter;
    parts_.world.log().debug("branch_copy_failed",
                             {{"group", follower}, {"why", to_string(copied.error())}});
}

// Returns the position in the home's log that the copy is as of.
Task<Result<std::uint64_t>> Replicator::copy_all(GroupId follower, const Target& began) {
    const GroupId source = began.source;
    const multiraft::GroupView* const group = parts_.host.find(source);
    if (group == nullptr) {
        co_return fail(Errc::kRetry, "the replica was removed");
    }
    partition::Copied piece{
        .source = source, .index = group->applied.at.index, .attempt = parts_.world.rng().next()};
    if (const auto target = targets_.find(follower); target != targets_.end()) {
        target->second.taken = piece.index;  // The branch will need the entries after it.
        keep_logs();
    }
    std::size_t bytes = 0;
    const auto pass_on = [&]() -> Task<Result<void>> {
        partition::Copied next{.source = source,
                               .index = piece.index,
                               .attempt = piece.attempt,
                               .number = piece.number + 1};
        bytes = 0;
        co_return co_await send({follower, std::exchange(piece, std::move(next)), began.epoch});
    };
    const auto take = [&](partition::Copied::Row row) -> Task<Result<void>> {
        const std::size_t more = row.name.size() + row.value.size();
        if (bytes + more > kPieceBytes && !piece.rows.empty()) {
            CO_TRY(co_await pass_on());
        }
        bytes += more;
        piece.rows.push_back(std::move(row));
        co_return Result<void>();
    };
    const partition::StoreMachine::Copy copy =
        CO_TRY(co_await parts_.partitions.replicas.copy(source, take));
    Bytes record = partition::encode(copy.record);
    CHECK(!record.empty());  // The record marks the last piece.
    if (bytes + record.size() > kPieceBytes && !piece.rows.empty()) {
        CO_TRY(co_await pass_on());
    }
    piece.record = std::move(record);
    piece.past_from = copy.past_from;
    const std::uint64_t index = piece.index;
    CO_TRY(co_await pass_on());
    co_return index;
}

Task<Result<void>> Replicator::send(Piece piece) {
    const auto target = targets_.find(piece.group);
    const NodeId leader = target == targets_.end() ? NodeId{} : target->second.leader;
    if (leader == NodeId{}) {
        co_return fail(Errc::kRetry, "the region's copy has no known leader");
    }
    const Bytes bytes = encode(piece);
    const auto size = static_cast<std::int64_t>(std::min(bytes.size(), kPieceBytes));
    const Duration timeout =
        kPieceTimeout + kTimeForFullPiece * size / static_cast<std::int64_t>(kPieceBytes);
    static_cast<void>(CO_TRY(co_await parts_.calls.ask(
        world::replica_address(parts_.directory(), target->first, leader), peer::Service::kCopies,
        packer_.pack(bytes), timeout, {&piece.group, 1})));
    co_return Result<void>();
}

}  // namespace distkv::replication
