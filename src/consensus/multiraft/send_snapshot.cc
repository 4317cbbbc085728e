// Sends snapshots to members whose next entries were cut from the log. The state is saved to a file
// once, offered to each such member, and sent in the pieces that they ask for.

#include "multiraft/group.h"
#include "multiraft/snapshot_file.h"
#include "world/deadline.h"

namespace distkv::multiraft {

using world::Address;

namespace {

// The most pieces being read at once, over all groups of the host.
constexpr std::size_t kChunksMax = 16;

// The most learners of a large group that are sent a snapshot at once.
constexpr std::size_t kLearnersAtOnceMax = 4;

// The sender gives up after this many maximal election timeouts without a request for a piece.
constexpr int kRequestTimeouts = 5;

// How long a snapshot file is kept after it was last wanted.
constexpr Duration kKeptFor = 10s;

bool has_outgoing(const Group& group, std::uint64_t transfer) {
    return group.snapshots.outgoing && group.snapshots.outgoing->transfer == transfer;
}

// A state without an entry of the leader's term may be from the middle of a replay, in which a
// machine cannot check it (Machine::may_have_seen). It may then pass damage on. That risk is taken
// only for a voter without which the leader cannot commit, and so cannot end the replay.
bool is_of_this_term(const Group& group, const Mark& mark) {
    return mark.at.term == group.core.term();
}

}  // namespace

// After a restart of many nodes, their requests for pieces would crowd out those of a voter.
Task<Guard> Snapshots::await_turn(Group& group, raft::ReplicaId to) {
    PerGroup& state = group.snapshots;
    const auto is_voter = [&] { return group.core.membership().is_voter(to); };
    while (group.core.membership().is_large() && !is_voter() &&
           (state.to_voters > 0 || state.to_learners >= kLearnersAtOnceMax)) {
        co_await state.turn.wait();
    }
    std::size_t& count = is_voter() ? state.to_voters : state.to_learners;
    ++count;
    co_return on_exit([&state, &count] {
        --count;
        state.turn.wake_all();
    });
}

Task<void> Snapshots::send(Group& group, raft::ReplicaId to) {
    raft::SnapshotSent sent{.to = to, .at = {}, .delivered = false};
    Guard turn = co_await await_turn(group, to);
    const auto where = host_.services.address_of(group.id, to);
    const bool is_too_early =
        !is_of_this_term(group, group.applied) && !group.core.membership().is_voter(to);
    const bool wastes_turn = group.core.membership().is_large() &&
                             (!group.is_leader() || (where && sleep_.link_to(*where).is_silent));
    if (is_too_early || wastes_turn || (where && !host_.services.has_room(group.id, *where))) {
        turn.reset();
        co_await host_.world.sleep_for(group.timeouts.election_max);
        loop_.step(group, sent);
        co_return;
    }
    const Result<void> saved = co_await have_outgoing(group);
    if (saved) {
        const Outgoing& outgoing = *group.snapshots.outgoing;
        sent.at = outgoing.mark.at;
        const SnapshotOffer what{.group = group.id,
                                 .from = group.replica,
                                 .to = to,
                                 .term = group.core.term(),
                                 .transfer = outgoing.transfer,
                                 .size = outgoing.size,
                                 .crc = outgoing.crc,
                                 .mark = outgoing.mark};
        sent.delivered = co_await offer(group, to, what);
    } else if (saved.error().code == Errc::kUnknown) {
        loop_.fail(saved.error());
    } else {
        host_.world.log().warn("snapshot_not_saved",
                               {{"group", group.id}, {"error", saved.error()}});
        co_await host_.world.sleep_for(group.timeouts.election_max);  // Then the core asks again.
    }
    turn.reset();
    host_.counts.snapshots_sent += sent.delivered ? 1 : 0;
    loop_.step(group, sent);
    co_await drop_unwanted(group);
}

// Keeps the file a while for other members, then removes it: it is as large as the state.
Task<void> Snapshots::drop_unwanted(Group& group) {
    co_await host_.world.sleep_for(kKeptFor);
    const std::optional<Outgoing>& outgoing = group.snapshots.outgoing;
    if (outgoing && outgoing->offers == 0 &&
        host_.world.mono_now() - outgoing->wanted >= kKeptFor) {
        co_await drop_outgoing(group);
    }
}

// Reuses the saved snapshot if the log continues from it, and a new one would not be safer.
Task<Result<void>> Snapshots::have_outgoing(Group& group) {
    PerGroup& state = group.snapshots;
    while (state.saving) {
        co_await state.progress.wait();
    }
    if (state.outgoing && state.outgoing->mark.at.index >= group.core.log().cut().index &&
        (state.outgoing->is_checked || !is_of_this_term(group, group.applied))) {
        co_return Result<void>();
    }
    state.saving = true;
    const Guard saving = on_exit([&state] {
        state.saving = false;
        state.progress.wake_all();
    });
    co_await drop_outgoing(group);
    co_return co_await save(group);
}

Task<void> Snapshots::drop_outgoing(Group& group) {
    if (group.snapshots.outgoing) {
        const std::string path = group.snapshots.outgoing->path;
        group.snapshots.outgoing.reset();
        group.snapshots.progress.wake_all();
        // If this fails, the next start removes the file.
        static_cast<void>(co_await host_.world.disk().remove(path));
    }
}

Task<Result<void>> Snapshots::save(Group& group) {
    while (group.machine_busy) {
        co_await group.machine_idle.wait();
    }
    const Guard busy = retention_.occupy(group);
    Outgoing outgoing;
    outgoing.transfer = host_.world.rng().next();
    outgoing.path =
        fmt::format("{}/out-{}-{}", host_.options.snapshots, group.id, outgoing.transfer);
    outgoing.file =
        CO_TRY(co_await host_.world.disk().open(outgoing.path, world::OpenMode::kExclusive));
    FileSink sink(*outgoing.file);
    const auto is_silent = [&](const raft::Member& voter) {
        const auto where = host_.services.address_of(group.id, voter.id);
        const Neighbour* const there = where ? sleep_.find(*where) : nullptr;
        return !where || (there != nullptr && there->silent);
    };
    const raft::Membership& members = group.core.membership();
    sink.is_for_repair = members.learners.empty() || members.voters.size() < 3 ||
                         std::ranges::any_of(members.voters, is_silent);
    Result<Mark> mark = co_await group.machine->save(sink);
    group.damaged = !mark && mark.error().code == Errc::kCorrupt;
    if (!mark) {
        static_cast<void>(co_await host_.world.disk().remove(outgoing.path));
        co_return std::unexpected(mark.error());
    }
    outgoing.mark = *std::move(mark);
    outgoing.is_checked = is_of_this_term(group, outgoing.mark);
    outgoing.size = sink.size();
    outgoing.crc = sink.crc();
    group.snapshots.outgoing = std::move(outgoing);
    co_return Result<void>();
}

// Repeats the offer until the receiver accepts it (true), rejects it, or stops asking for pieces.
Task<bool> Snapshots::offer(Group& group, raft::ReplicaId to, SnapshotOffer what) {
    group.snapshots.outgoing->taken[to].reset();
    group.snapshots.outgoing->wanted = host_.world.mono_now();
    ++group.snapshots.outgoing->offers;
    const Guard offering = on_exit([&group, transfer = what.transfer] {
        if (has_outgoing(group, transfer)) {
            --group.snapshots.outgoing->offers;
        }
    });
    while (has_outgoing(group, what.transfer) && group.is_leader()) {
        const std::optional<bool> taken = group.snapshots.outgoing->taken[to];
        const MonoTime now = host_.world.mono_now();
        const auto where = host_.services.address_of(group.id, to);
        if (taken && !*taken) {
            co_await drop_outgoing(group);  // It is damaged, here or there.
            co_return false;
        }
        if (taken) {
            co_return true;
        }
        if (!where || now - group.snapshots.outgoing->wanted >
                          kRequestTimeouts * sleep_.timeouts_to(*where).election_max) {
            break;
        }
        what.term = group.core.term();
        host_.outboxes.add(*where, what);
        host_.outboxes.flush();
        const auto wait = [](Group& its) -> Task<Result<void>> {
            co_await its.snapshots.progress.wait();
            co_return Result<void>();
        };
        static_cast<void>(co_await world::with_deadline(
            host_.world.scheduler(), now + sleep_.timeouts_to(*where).rpc_deadline, wait(group)));
    }
    co_return false;
}

void Snapshots::take(Address from, SnapshotWant& item) {
    Group* group = host_.find(item.group);
    if (group == nullptr || !has_outgoing(*group, item.transfer) ||
        item.offset >= group->snapshots.outgoing->size || chunks_in_flight_ >= kChunksMax) {
        return;
    }
    group->snapshots.outgoing->wanted = host_.world.mono_now();
    // Count it now, not when the task begins: one frame may hold many requests.
    ++chunks_in_flight_;
    Guard counted = on_exit([this] { --chunks_in_flight_; });
    group->tasks.spawn("send_chunk", send_chunk(*group, from, item, std::move(counted)));
}

Task<void> Snapshots::send_chunk(Group& group, Address to, SnapshotWant want, Guard) {
    if (!has_outgoing(group, want.transfer)) {
        co_return;  // The snapshot was dropped before the task began.
    }
    // Shared, so that it stays open while another snapshot takes its place.
    const std::shared_ptr<world::File> file = group.snapshots.outgoing->file;
    const std::uint64_t left = group.snapshots.outgoing->size - want.offset;
    auto bytes =
        co_await file->read(want.offset, std::min<std::uint64_t>(left, host_.options.chunk_bytes));
    if (!bytes) {
        co_await drop_outgoing(group);
        co_return;
    }
    host_.outboxes.add(to, SnapshotChunk{.group = want.group,
                                         .transfer = want.transfer,
                                         .offset = want.offset,
                                         .bytes = *std::move(bytes)});
    host_.outboxes.flush();
}

void Snapshots::take(Address, SnapshotTaken& item) {
    Group* group = host_.find(item.group);
    if (group == nullptr || !has_outgoing(*group, item.transfer)) {
        return;
    }
    const auto asked = group->snapshots.outgoing->taken.find(item.replica);
    if (asked != group->snapshots.outgoing->taken.end()) {
        asked->second = item.taken;
        group->snapshots.progress.wake_all();
    }
}

}  // namespace distkv::multiraft
