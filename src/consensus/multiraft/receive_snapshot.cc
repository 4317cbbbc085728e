// Receives snapshots: pulls them piece by piece, checks them, logs an intent, and installs them.
//
//     offer ──► part file grows ──► verified, durable ──► core takes it
//                 │    ▲                                        │
//                 └────┘ lost pieces are asked for again;       ▼
//                        after a restart it goes on    log: intent, begins anew
//                        where it was                           │
//                                                               ▼
//                          intent cleared, file gone ◄── machine loads

#include "multiraft/group.h"
#include "multiraft/notes.h"
#include "multiraft/snapshot_file.h"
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

}  // namespace distkv::multiraft
