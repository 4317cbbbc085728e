// The leader saves a snapshot to a file and offers it. The receiver pulls it piece by piece, checks
// it, logs an intent, and installs it:
//
//     offer ──► part file grows ──► verified, durable ──► core takes it
//                 │    ▲                                        │
//                 └────┘ lost pieces are asked for again;       ▼
//                        after a restart it goes on    log: intent, begins anew
//                        where it was                           │
//                                                               ▼
//                          intent cleared, file gone ◄── machine loads

#include "multiraft/snapshots.h"

#include "base/crc32c.h"
#include "multiraft/group.h"
#include "world/deadline.h"

namespace distkv::multiraft {

using world::Address;

namespace {

// The number of pieces in flight for one snapshot.
constexpr std::uint64_t kWindow = 4;

// The most snapshots received at once, over all groups. Each may hold a window of pieces in memory.
constexpr std::size_t kIncomingMax = 64;

// The receiver gives up after this many maximal election timeouts without an offer.
constexpr int kOfferTimeouts = 5;

// The largest burst that the rate limit for snapshots allows.
constexpr Duration kBurst = 50ms;

constexpr Duration kAgainAfter = 1s;  // The pause after the disk was full.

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

constexpr std::size_t kFileReadBytes = std::size_t{256} << 10;

}  // namespace

void Snapshots::take(Address from, SnapshotOffer& item) {
    Group* group = host_.find(item.group);
    if (group == nullptr || item.to != group->replica || group->snapshots.staged) {
        return;
    }
    if (item.mark.membership.voters.empty()) {
        return;  // A replica that installed it could never vote again.
    }
    group->core.set_guard(host_.world.mono_now(), host_.services.guard(group->id));
    if (item.mark.at.index <= group->core.commit() || group->core.has_diverged()) {
        give_to_core(*group, from, item);  // We need none of its data.
        return;
    }
    if (!group->snapshots.incoming && incoming_ >= kIncomingMax) {
        return;  // It will be offered again.
    }
    if (!group->snapshots.incoming) {
        ++incoming_;
        group->snapshots.incoming.emplace().offer = item;
        group->snapshots.incoming->counted = on_exit([this] { --incoming_; });
        group->tasks.spawn("receive_snapshot", receive(*group));
    }
    Incoming& incoming = *group->snapshots.incoming;
    if (incoming.offer.transfer == item.transfer) {
        incoming.from = from;
        incoming.offer.term = item.term;
        incoming.offered = host_.world.mono_now();
    }
}

// The core decides whether it needs the snapshot. Either way, the sender can stop offering it.
void Snapshots::give_to_core(Group& group, Address from, const SnapshotOffer& offer) {
    loop_.step(group,
               raft::OfferSnapshot{.from = offer.from, .term = offer.term, .meta = offer.mark});
    if (group.snapshots.staged && group.core.snapshot_pending() != group.snapshots.staged->mark) {
        group.snapshots.staged.reset();
    }
    host_.outboxes.add(from, SnapshotTaken{.group = group.id,
                                           .replica = group.replica,
                                           .transfer = offer.transfer,
                                           .taken = true});
}

void Snapshots::take(Address, SnapshotChunk& item) {
    Group* group = host_.find(item.group);
    if (group == nullptr || !group->snapshots.incoming ||
        group->snapshots.incoming->offer.transfer != item.transfer) {
        return;
    }
    Incoming& incoming = *group->snapshots.incoming;
    const std::uint64_t end = incoming.have + kWindow * host_.options.chunk_bytes;
    // Buffer at most a window of pieces, but always accept the next one in order.
    const bool has_room = item.offset == incoming.have || incoming.arrived.size() < kWindow;
    if (item.offset >= incoming.have && item.offset < end && !item.bytes.empty() && has_room) {
        incoming.arrived[item.offset] = std::move(item.bytes);
        group->snapshots.progress.wake_all();
    }
}

Task<void> Snapshots::receive(Group& group) {
    const Guard receiving = on_exit([&group] { group.snapshots.incoming.reset(); });
    const SnapshotOffer offer = group.snapshots.incoming->offer;
    const std::string path =
        fmt::format("{}/in-{}-{}", host_.options.snapshots, group.id, offer.transfer);
    const std::string before = std::exchange(partial_files_[group.id], path);
    if (!before.empty() && before != path) {
        static_cast<void>(co_await host_.world.disk().remove(before));
    }
    const Result<void> pulled = co_await pull(group, path);
    if (!pulled && pulled.error().code == Errc::kFull) {
        // Remove the partial file: the log, and so all groups, need the room. Pause before a retry.
        partial_files_.erase(group.id);
        static_cast<void>(co_await host_.world.disk().remove(path));
        host_.world.log().warn("snapshot_has_no_room", {{"group", group.id}});
        co_await host_.world.sleep_for(kAgainAfter);
        co_return;
    }
    if (!pulled && pulled.error().code != Errc::kCorrupt) {
        host_.world.log().warn("snapshot_not_received",
                               {{"group", group.id}, {"error", pulled.error()}});
        co_return;  // The partial file stays: the snapshot may be offered again.
    }
    partial_files_.erase(group.id);
    if (!pulled) {
        host_.world.mark(world::Mark::kSnapshotCorrupt);
        static_cast<void>(co_await host_.world.disk().remove(path));
        host_.outboxes.add(group.snapshots.incoming->from, SnapshotTaken{.group = group.id,
                                                                         .replica = group.replica,
                                                                         .transfer = offer.transfer,
                                                                         .taken = false});
        host_.outboxes.flush();
        co_return;
    }
    group.snapshots.staged =
        Staged{.path = path, .size = offer.size, .crc = offer.crc, .mark = offer.mark};
    give_to_core(group, group.snapshots.incoming->from, group.snapshots.incoming->offer);
    if (!group.snapshots.staged) {
        static_cast<void>(co_await host_.world.disk().remove(path));
    }
}

// Returns when the whole snapshot is on the disk and verified. kCorrupt: it is unusable.
Task<Result<void>> Snapshots::pull(Group& group, std::string path) {
    Incoming& incoming = *group.snapshots.incoming;
    const SnapshotOffer& offer = incoming.offer;
    const auto file = CO_TRY(co_await host_.world.disk().open(path, world::OpenMode::kCreate));
    if (file->size() > offer.size) {
        CO_TRY(co_await file->truncate(0));
    }
    incoming.have = file->size();
    if (incoming.have > 0 && incoming.have < offer.size) {
        host_.world.mark(world::Mark::kSnapshotResumed);
    }
    while (incoming.have < offer.size) {
        if (host_.world.mono_now() - incoming.offered >
            kOfferTimeouts * sleep_.timeouts_to(incoming.from).election_max) {
            co_return fail(Errc::kRetry, "the sender has gone silent");
        }
        incoming.arrived.erase(incoming.arrived.begin(),
                               incoming.arrived.lower_bound(incoming.have));
        if (incoming.arrived.empty() || incoming.arrived.begin()->first != incoming.have) {
            co_await want_more(group);
            continue;
        }
        Bytes piece = std::move(incoming.arrived.begin()->second);
        incoming.arrived.erase(incoming.arrived.begin());
        piece.resize(std::min<std::uint64_t>(piece.size(), offer.size - incoming.have));
        const std::uint64_t size = piece.size();
        CO_TRY(co_await file->append(std::move(piece)));
        incoming.have += size;
        const MonoTime now = host_.world.mono_now();
        paid_until_ = std::max(paid_until_, now) +
                      Duration(size * 1'000'000'000 / host_.options.snapshot_bytes_per_second);
        co_await host_.world.sleep_until(paid_until_ - kBurst);
    }
    CO_TRY(co_await file->sync());
    CO_TRY(co_await host_.world.disk().sync_directory(host_.options.snapshots));
    CO_TRY(co_await verify(*file, offer.size, offer.crc));
    FileSource source(*file, offer.size);
    if (group.core.is_guarded()) {
        co_return co_await compare(group, source);
    }
    co_return Result<void>();
}

// A snapshot has no log in which the core could find a contradiction, so the machine looks for one.
Task<Result<void>> Snapshots::compare(Group& group, Source& snapshot) {
    if (group.applied.at.index < group.core.commit()) {
        co_return fail(Errc::kRetry, "the replica is still applying its log");
    }
    const bool would_lose = CO_TRY(co_await group.machine->would_lose_by(snapshot));
    if (would_lose) {
        group.core.diverge();
    }
    co_return Result<void>();
}

// Asks for the missing pieces of the window, and waits for the next one or a timeout.
Task<void> Snapshots::want_more(Group& group) {
    Incoming& incoming = *group.snapshots.incoming;
    for (std::uint64_t i = 0; i < kWindow; ++i) {
        const std::uint64_t offset = incoming.have + i * host_.options.chunk_bytes;
        if (offset < incoming.offer.size && !incoming.arrived.contains(offset)) {
            host_.outboxes.add(incoming.from, SnapshotWant{.group = group.id,
                                                           .transfer = incoming.offer.transfer,
                                                           .offset = offset});
        }
    }
    host_.outboxes.flush();
    const auto wait = [](Group& its) -> Task<Result<void>> {
        const Incoming& waits = *its.snapshots.incoming;
        while (waits.arrived.empty() || waits.arrived.begin()->first > waits.have) {
            co_await its.snapshots.progress.wait();
        }
        co_return Result<void>();
    };
    static_cast<void>(co_await world::with_deadline(
        host_.world.scheduler(),
        host_.world.mono_now() + sleep_.timeouts_to(incoming.from).rpc_deadline, wait(group)));
}

std::vector<wal::Record> Snapshots::prepare_install(Group& group, const Mark& mark) {
    const std::optional<Staged>& staged = group.snapshots.staged;
    CHECK(staged && staged->mark == mark);
    std::vector<wal::Record> records;
    if (!MUTANT(multiraft_installs_without_intent)) {
        records.push_back(note(group.id, Note::kIntent, encode_intent({.install = staged})));
    }
    records.push_back(wal::truncate(group.id, 1));
    records.push_back(wal::cut(group.id, mark.at.index, mark.at.term));
    records.push_back(note(group.id, Note::kMembership, encode_members(mark.membership)));
    Retention::after_log_reset(group);
    return records;
}

// No entry is applied until the machine has loaded the snapshot.
void Snapshots::install(Group& group) {
    CHECK(group.snapshots.staged.has_value());
    group.loading = true;
    group.tasks.spawn("load", load_staged(group));
}

Task<void> Snapshots::load_staged(Group& group) {
    while (group.machine_busy) {
        co_await group.machine_idle.wait();
    }
    const Guard busy = retention_.occupy(group);
    for (;;) {
        const Result<void> loaded = co_await load(group, *group.snapshots.staged);
        if (loaded) {
            break;
        }
        if (loaded.error().code != Errc::kFull) {
            loop_.fail(loaded.error());
            co_return;
        }
        co_await host_.world.sleep_for(kAgainAfter);
    }
    ++host_.counts.snapshots_installed;
    host_.world.mark(world::Mark::kSnapshotInstalled);
    group.applied = group.snapshots.staged->mark;
    group.loading = false;
    Retention::after_load(group);
    group.calls.after_load();
    loop_.make_ready(group);
    while (!co_await host_.log->write({note(group.id, Note::kIntent, {})})) {
        co_await host_.world.sleep_for(kAgainAfter);
    }
    static_cast<void>(co_await host_.world.disk().remove(group.snapshots.staged->path));
    group.snapshots.staged.reset();
}

Task<Result<void>> Snapshots::load(Group& group, const Staged& staged) {
    const auto file =
        CO_TRY(co_await host_.world.disk().open(staged.path, world::OpenMode::kExisting));
    FileSource source(*file, staged.size);
    co_return co_await group.machine->load(source, staged.mark);
}

Task<Result<void>> Snapshots::sort_out_files() {
    const auto names = co_await host_.world.disk().list(host_.options.snapshots);
    if (!names) {
        if (names.error().code == Errc::kNotFound) {
            co_return Result<void>();
        }
        co_return std::unexpected(names.error());
    }
    for (const std::string& name : *names) {
        const std::string path = host_.options.snapshots + "/" + name;
        std::uint64_t group = 0;
        const bool is_part = name.starts_with("in-");
        for (std::size_t i = 3; is_part && i < name.size() && name[i] >= '0' && name[i] <= '9';
             ++i) {
            group = group * 10 + static_cast<std::uint64_t>(name[i] - '0');
        }
        if (!is_part || host_.find(GroupId{group}) == nullptr ||
            partial_files_.contains(GroupId{group})) {
            static_cast<void>(co_await host_.world.disk().remove(path));
        } else {
            partial_files_[GroupId{group}] = path;
        }
    }
    co_return Result<void>();
}

Task<void> Snapshots::remove_files(GroupId id) {
    partial_files_.erase(id);
    const auto names = co_await host_.world.disk().list(host_.options.snapshots);
    for (const std::string& name : names ? *names : std::vector<std::string>()) {
        if (name.starts_with("in-" + to_string(id) + "-") ||
            name.starts_with("out-" + to_string(id) + "-")) {
            static_cast<void>(
                co_await host_.world.disk().remove(host_.options.snapshots + "/" + name));
        }
    }
}

// ---- Sending
//
// Sends snapshots to members whose next entries were cut from the log. The state is saved to a file
// once, offered to each such member, and sent in the pieces that they ask for.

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
            co_await drop_outgoing(group);  // The file is damaged, on one end or both.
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

// ---- Files

Task<Result<void>> FileSink::write(Bytes piece) {
    size_ += piece.size();
    crc_ = base::crc32c(piece, crc_);
    co_return co_await file_.append(std::move(piece));
}

Task<Result<Bytes>> FileSource::read(std::size_t bytes_max) {
    const std::size_t wanted = std::min<std::uint64_t>({bytes_max, kFileReadBytes, size_ - at_});
    Bytes piece = CO_TRY(co_await file_.read(at_, wanted));
    if (piece.size() != wanted) {
        co_return fail(Errc::kCorrupt, "a snapshot's file is shorter than it was");
    }
    at_ += wanted;
    co_return piece;
}

Task<Result<void>> verify(world::File& file, std::uint64_t size, std::uint32_t crc) {
    FileSource source(file, size);
    std::uint32_t found = 0;
    for (;;) {
        const Bytes piece = CO_TRY(co_await source.read(kFileReadBytes));
        if (piece.empty()) {
            break;
        }
        found = base::crc32c(piece, found);
    }
    if (found != crc) {
        co_return fail(Errc::kCorrupt, "the checksum of a snapshot does not match");
    }
    co_return Result<void>();
}

}  // namespace distkv::multiraft
