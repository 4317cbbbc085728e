#include "multiraft/replicas.h"

#include "multiraft/group.h"
#include "multiraft/notes.h"
#include "multiraft/snapshots.h"

namespace distkv::multiraft {

namespace {

constexpr std::size_t kReadBytes = std::size_t{4} << 20;

// A read error may be transient. Data that fails this many reads counts as damaged.
constexpr int kReadAttempts = 5;

// A group's pending writes to the log finish within a few of these polls.
constexpr Duration kReopenPoll = 5ms;

}  // namespace

struct Replicas::Found {
    GroupId id;
    Identity identity;
    std::unique_ptr<Machine> machine;
    Mark mark;  // The mark of the machine's state.
    raft::Start start;
    std::size_t log_bytes = 0;
    bool destroyed = false;  // A destruction begun before the crash is now finished.
};

Task<Result<void>> Replicas::start_all() {
    const bool unnamed = host_.log->recovery().anyone_may_have_lost();
    for (const GroupId id : host_.log->groups()) {
        if (unnamed) {
            lose(id, "the log is damaged, and it is unknown what was lost");
            continue;
        }
        CO_TRY(co_await start(id));
    }
    settle_damage();
    co_return co_await snapshots_.sort_out_files();
}

// The log may forget its damage only when every later start can tell without it what was lost. The
// groups may not know of all damage: the log also finds it when it moves entries.
void Replicas::settle_damage() {
    if (unrecorded_ > 0 || !lost_.empty() || host_.log->recovery().damage.empty()) {
        return;
    }
    for (const GroupId id : host_.log->groups()) {
        const Group* group = host_.find(id);
        const bool knows = group != nullptr && !group->replicas.has_unrecorded_damage &&
                           group->core.is_repairing();
        if (!knows && !host_.log->find(id)->is_whole()) {
            return;
        }
    }
    host_.log->damage_is_settled();
    damage_seen_ = 0;
}

Task<Result<void>> Replicas::start(GroupId id) {
    Result<Found> found = co_await find_state(id);
    if (found && found->destroyed) {
        co_return Result<void>();
    }
    // A group that this version cannot read must not keep the other groups from starting.
    if (!found && (found.error().code == Errc::kCorrupt || found.error().code == Errc::kInvalid)) {
        lose(id, found.error().detail);
        co_return Result<void>();
    }
    if (!found) {
        co_return std::unexpected(found.error());
    }
    add(*std::move(found));
    co_return Result<void>();
}

// The log finds damage when it moves entries. A group may not read there for a long time, and the
// log keeps everything from there on until it is repaired.
void Replicas::restart_damaged() {
    const std::size_t found = host_.log->recovery().damage.size();
    if (std::exchange(damage_seen_, found) == found) {
        return;
    }
    for (const auto& [id, group] : host_.groups) {
        const bool knows = group->reopening || group->core.is_repairing();
        if (!knows && !host_.log->find(id)->holes().empty()) {
            restart(*group);
        }
    }
}

void Replicas::restart(Group& group) {
    group.reopening = true;
    tasks_.spawn("reopen", reopen(group.id, group.life));
}

void Replicas::after_write(Group& group) {
    if (std::exchange(group.replicas.has_unrecorded_damage, false)) {
        CHECK(unrecorded_ > 0);
        --unrecorded_;
        settle_damage();
    }
}

void Replicas::lose(GroupId id, std::string why) {
    host_.world.log().error("replica_lost", {{"group", id}, {"why", why}});
    host_.world.mark(world::Mark::kReplicaLost);
    lost_.push_back({id, std::move(why)});
}

// kCorrupt, kInvalid: the replica is lost.
Task<Result<Replicas::Found>> Replicas::find_state(GroupId id) {
    Found found{.id = id};
    const wal::GroupLog* log = host_.log->find(id);
    CHECK(log != nullptr);
    if (log->promises_lost()) {
        co_return fail(Errc::kCorrupt, "its term and vote are damaged");
    }
    const auto identity = log->note(static_cast<std::uint64_t>(Note::kIdentity));
    const auto membership = log->note(static_cast<std::uint64_t>(Note::kMembership));
    if (!identity) {
        co_return fail(Errc::kCorrupt, "its identity is missing");
    }
    found.identity = CO_TRY(decode_identity(*identity));
    found.start.membership = CO_TRY(decode_members(membership.value_or(Bytes())));
    found.machine = host_.services.make_machine(id, found.identity.replica);
    Result<Mark> mark = co_await found.machine->open();
    for (int i = 1; i < kReadAttempts && !mark; ++i) {
        mark = co_await found.machine->open();
    }
    found.mark = CO_TRY(std::move(mark));
    CO_TRY(co_await finish_intent(id, found));
    if (found.destroyed) {
        co_return found;
    }
    log = host_.log->find(id);
    const wal::HardState& state = log->hard_state();
    found.start.hard_state = {.term = state.term,
                              .vote = raft::ReplicaId{state.vote},
                              .commit = state.commit,
                              .ceiling = {},
                              .repair = {}};
    if (const auto note = log->note(static_cast<std::uint64_t>(Note::kPromises))) {
        const Promises promises = CO_TRY(decode_promises(*note));
        found.start.hard_state.ceiling = promises.ceiling;
        found.start.hard_state.repair = promises.repair;
    }
    found.start.cut = {.index = log->cut().index, .term = log->cut().term};
    if (found.mark.at == raft::Position{}) {
        // A new machine does not know its group's members. Without them, a replica that installed
        // its next snapshot would forget all members.
        found.mark.membership = found.start.membership;
    }
    if (found.mark.at.index < found.start.cut.index) {
        co_return fail(Errc::kCorrupt, "its log begins after its state ends");
    }
    CO_TRY(co_await close_holes(found));
    CO_TRY(co_await load_entries(found));
    if (found.start.damage ? found.start.damage->first <= found.mark.at.index
                           : host_.log->find(id)->last() < found.mark.at.index) {
        co_return fail(Errc::kCorrupt, "its log ends before its state does");
    }
    found.machine->may_have_seen({host_.log->find(id)->last(), found.start.hard_state.term});
    co_return found;
}

// Finishes the intent that a crash interrupted.
Task<Result<void>> Replicas::finish_intent(GroupId id, Found& found) {
    const auto note_of_intent =
        host_.log->find(id)->note(static_cast<std::uint64_t>(Note::kIntent));
    if (!note_of_intent || note_of_intent->empty()) {
        co_return Result<void>();
    }
    const Intent intent = CO_TRY(decode_intent(*note_of_intent));
    if (!intent.install) {
        host_.world.mark(world::Mark::kDestructionRedone);
        const Result<void> forgotten = co_await forget(id, *found.machine);
        found.destroyed = true;
        // On a full disk, the next start or destroy() finishes this. Other groups need not wait.
        co_return !forgotten && forgotten.error().code == Errc::kFull ? Result<void>() : forgotten;
    }
    host_.world.mark(world::Mark::kInstallRedone);
    const Staged& staged = *intent.install;
    if (found.mark.at.index < staged.mark.at.index) {
        const auto file = co_await host_.world.disk().open(staged.path, world::OpenMode::kExisting);
        if (!file && file.error().code == Errc::kNotFound) {
            co_return fail(Errc::kCorrupt, "the snapshot that it was installing is missing");
        }
        if (!file) {
            co_return std::unexpected(file.error());
        }
        CO_TRY(co_await verify(**file, staged.size, staged.crc));
        FileSource source(**file, staged.size);
        CO_TRY(co_await found.machine->load(source, staged.mark));
        found.mark = staged.mark;
    }
    // The state is durable. If a full disk keeps the intent, the next start sees that it is done.
    const Result<void> cleared = co_await host_.log->write({note(id, Note::kIntent, {})});
    if (!cleared && cleared.error().code != Errc::kFull) {
        co_return cleared;
    }
    static_cast<void>(co_await host_.world.disk().remove(staged.path));
    co_return Result<void>();
}

// If the machine has already applied the damaged entries, the log is cut after them. The core
// repairs any later damage.
Task<Result<void>> Replicas::close_holes(Found& found) {
    const wal::GroupLog* log = host_.log->find(found.id);
    std::vector<wal::IndexRange> holes = log->holes();
    if (holes.empty()) {
        co_return Result<void>();
    }
    host_.world.mark(world::Mark::kLogHoleFound);
    if (holes.front().first <= found.mark.at.index) {
        found.start.cut = found.mark.at;
        found.start.membership = found.mark.membership;
        CO_TRY(co_await host_.log->write(
            {note(found.id, Note::kMembership, encode_members(found.mark.membership)),
             wal::cut(found.id, found.mark.at.index, found.mark.at.term)}));
    }
    holes = host_.log->find(found.id)->holes();
    if (!holes.empty()) {
        found.start.damage = raft::Start::Damage{.first = holes.front().first,
                                                 .last = host_.log->find(found.id)->last()};
    }
    co_return Result<void>();
}

// Reads up to the first hole. Applied normal entries lose their bodies, which are not needed.
Task<Result<void>> Replicas::load_entries(Found& found) {
    raft::Start& start = found.start;
    start.applied = found.mark.at.index;
    const std::uint64_t end =
        start.damage ? start.damage->first - 1 : host_.log->find(found.id)->last();
    std::uint64_t next = start.cut.index + 1;
    int attempts = 0;
    while (next <= end) {
        const auto records =
            co_await host_.log->read(found.id, {.first = next, .last = end}, kReadBytes);
        if (!records && records.error().code == Errc::kCorrupt) {
            if (++attempts < kReadAttempts && host_.log->find(found.id)->holes().empty()) {
                continue;
            }
            start.damage =
                raft::Start::Damage{.first = next, .last = host_.log->find(found.id)->last()};
            break;
        }
        if (!records) {
            co_return std::unexpected(records.error());
        }
        for (const wal::Record& record : *records) {
            raft::Entry entry =
                CO_TRY(raft::decode_from_log({record.index, record.term}, record.body));
            found.log_bytes += raft::cost_of(entry);
            if (entry.index <= start.applied && entry.kind == raft::EntryKind::kNormal) {
                entry.body = {};
            }
            start.entries.push_back(std::move(entry));
            ++next;
        }
    }
    co_return Result<void>();
}

void Replicas::add(Found found) {
    raft::Options options = host_.options.raft;
    options.id = found.identity.replica;
    options.timeouts = time::suggest_timeouts({});
    options.tells_commit_late = found.id != host_.options.urgent_group;
    // Keep the cache small: there are many groups, and the shared log has a cache of its own.
    options.cache_bytes_max = std::min(options.cache_bytes_max, std::size_t{256} << 10);
    const raft::HardState state = found.start.hard_state;
    const bool damaged = found.start.damage.has_value();
    CHECK(!host_.groups.contains(found.id));
    host_.groups[found.id] = std::make_unique<Group>(host_.world, found.id, options, found.start,
                                                     std::move(found.machine));
    Group& group = *host_.find(found.id);
    group.life = ++lives_;
    group.applied = std::move(found.mark);
    group.replicas.has_unrecorded_damage = damaged;
    unrecorded_ += damaged ? 1 : 0;
    Retention::after_load(group);
    Retention::after_append(group, found.log_bytes);
    sleep_.add(group);
    loop_.add(group, state);
}

void Replicas::remove(Group& group, const std::string& why) {
    unrecorded_ -= group.replicas.has_unrecorded_damage ? 1 : 0;
    group.calls.abandon(why);
    sleep_.unlist(group);
    host_.groups.erase(group.id);
}

// The replica's callers get the same errors as at a crash.
Task<void> Replicas::reopen(GroupId id, std::uint64_t life) {
    for (Group* group = host_.find(id, life);
         group != nullptr && (group->loop.writes_in_flight > 0 || in_transition_.contains(id));
         group = host_.find(id, life)) {
        co_await host_.world.sleep_for(kReopenPoll);
    }
    Group* group = host_.find(id, life);
    if (group == nullptr) {
        co_return;
    }
    remove(*group, "the replica starts anew");
    in_transition_.insert(id);
    // Let its earlier writes that were not awaited, such as a cut, finish first.
    static_cast<void>(co_await host_.log->write({}));
    const Result<void> started = co_await start(id);
    in_transition_.erase(id);
    if (!started) {
        loop_.fail(started.error());
    }
}

// ---- creation and destruction

Task<Result<void>> Replicas::create(GroupSpec spec) {
    if (host_.groups.size() + in_transition_.size() >= kGroupsMax) {
        co_return fail(Errc::kInvalid, "this host has " + std::to_string(kGroupsMax) +
                                           " groups, which is the limit");
    }
    if (host_.log->find(spec.group) != nullptr || host_.groups.contains(spec.group) ||
        !in_transition_.insert(spec.group).second) {
        co_return fail(Errc::kInvalid, "group " + to_string(spec.group) +
                                           " has a replica here already; it must be "
                                           "destroyed before another one can come");
    }
    const Guard creating = on_exit([this, id = spec.group] { in_transition_.erase(id); });
    Found found{.id = spec.group, .identity = {spec.replica}};
    found.machine = host_.services.make_machine(spec.group, spec.replica);
    CO_TRY(co_await found.machine->destroy());  // An earlier replica may have left state.
    found.mark = CO_TRY(co_await found.machine->open());
    found.mark = {.at = {}, .membership = spec.membership};
    found.start.membership = spec.membership;
    CO_TRY(co_await host_.log->write(
        {wal::hard_state(spec.group, {}),
         note(spec.group, Note::kIdentity, encode_identity(found.identity)),
         note(spec.group, Note::kMembership, encode_members(spec.membership))}));
    add(std::move(found));
    co_return Result<void>();
}

Task<Result<void>> Replicas::destroy(GroupId id) {
    if (in_transition_.contains(id)) {
        co_return fail(Errc::kRetry, "group " + to_string(id) + " is being created or destroyed");
    }
    // Ask the log: only it knows a replica whose destruction failed half-way.
    if (host_.log->find(id) == nullptr) {
        co_return not_here(id);
    }
    in_transition_.insert(id);
    const Guard destroying = on_exit([this, id] { in_transition_.erase(id); });
    CO_TRY(co_await host_.log->write({note(id, Note::kIntent, encode_intent({}))}));
    std::unique_ptr<Machine> machine;
    if (Group* const group = host_.find(id)) {
        machine = std::move(group->machine);
        remove(*group, "the replica was destroyed");
        // Log the intent again: an installation may have overwritten it meanwhile.
        CO_TRY(co_await host_.log->write({note(id, Note::kIntent, encode_intent({}))}));
    } else {
        machine = host_.services.make_machine(id, raft::kNobody);
    }
    CO_TRY(co_await forget(id, *machine));
    co_await snapshots_.remove_files(id);
    std::erase_if(lost_, [id](const LostReplica& lost) { return lost.group == id; });
    settle_damage();
    co_return Result<void>();
}

Task<Result<void>> Replicas::forget(GroupId id, Machine& machine) {
    CO_TRY(co_await machine.destroy());
    co_return co_await host_.log->write({wal::forget(id)});
}

std::vector<GroupId> Replicas::leftovers() const {
    std::vector<GroupId> all = host_.log->groups();
    std::erase_if(all, [this](GroupId id) {
        return host_.groups.contains(id) || in_transition_.contains(id) ||
               std::ranges::any_of(lost_,
                                   [id](const LostReplica& lost) { return lost.group == id; });
    });
    return all;
}

// ---- A group that begins anew

Task<Result<void>> refound(World& world, GroupSpec spec, Machine& machine) {
    // The log begins after a cut, so that later members get the state as a snapshot.
    constexpr raft::Position kCut{.index = 1, .term = 1};
    const auto log = CO_TRY(co_await wal::Log::open(world, {}));
    const auto write = [&log]() -> Task<void> { static_cast<void>(co_await log->run()); };
    world::Scope writer(world.scheduler());
    writer.spawn("log", write());
    CO_TRY(machine.apply({}, {.at = kCut, .membership = spec.membership}));
    static_cast<void>(CO_TRY(co_await machine.flush()));
    CO_TRY(co_await log->write({wal::forget(spec.group)}));
    co_return co_await log->write(
        {wal::hard_state(spec.group, {.term = kCut.term, .commit = kCut.index}),
         note(spec.group, Note::kIdentity, encode_identity({spec.replica})),
         note(spec.group, Note::kMembership, encode_members(spec.membership)),
         wal::cut(spec.group, kCut.index, kCut.term)});
}

}  // namespace distkv::multiraft
