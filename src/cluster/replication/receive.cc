// The receiving end of replication: the node that leads a branch takes in what its home sends.

#include "directory/branch.h"
#include "replication/replicator.h"

namespace distkv::replication {

using partition::BranchStatus;

Receiver::Receiver(const Parts& parts, Packer& packer) : parts_(parts), packer_(packer) {
    parts_.calls.serve(peer::Service::kReplicationBatches,
                       [this](peer::Call&, Bytes batch) { return serve(std::move(batch)); });
    parts_.calls.serve(peer::Service::kCopies,
                       [this](peer::Call&, Bytes piece) { return serve_copy(std::move(piece)); });
}

Task<Result<Bytes>> Receiver::serve(Bytes bytes) {
    ReplicationBatch batch = CO_TRY(decode_batch(CO_TRY(packer_.unpack(bytes))));
    const std::uint64_t life = parts_.clock.incarnation();
    BatchReceipt receipt;
    receipt.parts.resize(batch.parts.size());
    const auto take = [&](std::size_t place) -> Task<void> {
        const GroupId group = batch.parts[place].group;
        const auto standing = co_await take_part(std::move(batch.parts[place]), batch.echo);
        if (standing) {
            receipt.parts[place] = *standing;
        } else {
            receipt.parts[place] = not_taken(group);
            parts_.world.log().debug("parcel_rejected",
                                     {{"group", group}, {"why", to_string(standing.error())}});
        }
    };
    world::Scope all(parts_.world.scheduler());
    for (std::size_t place = 0; place < batch.parts.size(); ++place) {
        all.spawn("part", take(place));
    }
    co_await all.join();
    receipt.now = {life, parts_.world.mono_now()};
    co_return encode(receipt);
}

Task<Result<BranchStatus>> Receiver::take_part(Part part, Moment echo) {
    if (part.began) {
        const Result<void> joined = co_await parts_.partitions.follower.join(
            part.group, part.epoch, *std::move(part.began));
        // A branch with orphans refuses until it has listed them, for which it asks the home about
        // their fates. A deposed home tells none until it has lifted its seal, and after a restart
        // it waits for this branch's receipt before it does that (history.h). So it gets the
        // receipt now. The orphans stay safe, because the last piece of a copy is still refused.
        const directory::Branch* const home = parts_.directory().find(part.what.source);
        if (home == nullptr || home->deposed == directory::Deposed::kNo) {
            CO_TRY(joined);
        }
    }
    const bool tells_age = part.is_all && echo.life == parts_.clock.incarnation();
    const auto current_at = tells_age ? std::optional(echo.at) : std::nullopt;
    co_return co_await parts_.partitions.follower.follow(part.group, std::move(part.what),
                                                         {.epoch = part.epoch,
                                                          .current_at = current_at,
                                                          .closed = part.closed,
                                                          .acknowledged = part.acknowledged,
                                                          .asks_permission = part.asks_permission,
                                                          .settled = part.settled,
                                                          .versions_behind = part.versions_behind});
}

// Names the branch's leader, as far as the local replica knows.
NotTaken Receiver::not_taken(GroupId id) const {
    const multiraft::GroupView* const group = parts_.host.find(id);
    const directory::Branch* const branch = parts_.directory().find(id);
    return group == nullptr || branch == nullptr
               ? NotTaken()
               : NotTaken{directory::node_of(*branch, group->core.leader())};
}

Task<Result<Bytes>> Receiver::serve_copy(Bytes bytes) {
    Piece piece = CO_TRY(decode_piece(CO_TRY(packer_.unpack(bytes))));
    CO_TRY(co_await parts_.partitions.follower.take_copy(piece.group, piece.epoch,
                                                         std::move(piece.what)));
    co_return Bytes();
}

}  // namespace distkv::replication
