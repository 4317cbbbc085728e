#include "partition/upkeep/upkeep.h"

#include "model/hidden.h"
#include "storage/scan.h"
#include "world/deadline.h"

namespace distkv::partition {

namespace {

constexpr Duration kReapEvery = 1s;
constexpr storage::PageLimit kReapPage{.items = 200, .looked_at = 400};
constexpr std::size_t kReapedAtOnce = 100;  // Keys per entry.

// The pause between two walks through a partition is this many times as long as a walk.
constexpr std::int64_t kRestFactor = 20;
// A page that has taken longer has waited, as for a disk that hung. That was no work to rest from.
constexpr Duration kWorkOfAPageMax = 50ms;

std::uint64_t millis_of(Hlc now) {
    return now.micros() / 1000;
}

constexpr Duration kTrimEvery = 250ms;

constexpr Duration kCountEvery = 1s;
constexpr Duration kCountAgainAfter = 20ms;
constexpr storage::PageLimit kCountPage{.items = 400, .looked_at = 400};
constexpr std::size_t kCountLoadBytes = std::size_t{1} << 20;

// It counts as counted() does (state/key_counts.h), from what a scan says about a key.
KeyCounts counted(const storage::ScannedKey& key) {
    const bool exists = key.type != crdt::Type::kNone;
    const crdt::Header header{.expires_ms = key.expires_ms, .fields = key.fields};
    const auto hidden = exists ? model::hidden_kind(key.name.key) : std::nullopt;
    return {.keys = exists ? 1 : 0,
            .expiring = (exists && header.depends_on_time()) || key.has_debris ? 1 : 0,
            .bytes = static_cast<std::int64_t>(exists ? key.bytes : 0),
            .hidden = hidden ? 1 : 0,
            .sagas = hidden == model::Hidden::kRunningSaga ? 1 : 0};
}

Task<Result<KeyCounts>> count_rows(Store& store, const storage::Snapshot& snapshot,
                                   model::SpaceId space, model::SlotRange slots) {
    if (slots.from == slots.until) {
        co_return KeyCounts();
    }
    storage::Range rows = storage::slots(space, slots);
    for (KeyCounts sum;; co_await store.world().pace(world::Share::kHalf)) {
        auto page = CO_TRY(storage::scan_keys(store.engine(), rows, {}, kCountPage, &snapshot));
        for (const storage::ScannedKey& key : page.items) {
            sum += counted(key);
        }
        if (!page.next) {
            co_return sum;
        }
        rows.from = *std::move(page.next);
        if (!page.missing.from.empty()) {
            CO_TRY(co_await store.engine().prefetch_ranges({page.missing}, kCountLoadBytes,
                                                           &snapshot));
        }
    }
}

constexpr Duration kSumUpEvery = 1s;

}  // namespace

// ---- Reaping

// Removes expired keys and fields, at the leader. They are invisible already, so there is no
// hurry; but they take space, and are still counted.

Task<void> Upkeep::reap() {
    for (;;) {
        co_await world_.sleep_for(kReapEvery);
        for (const GroupId group : host_.groups()) {
            const bool is_done = (co_await reap(group)).has_value();
            if (Leading* const leading = replicas_.last_led(group);
                leading != nullptr && !is_done) {
                leading->reaping.next_expiry_ms_ = 0;  // The next walk finds it again.
            }
            co_await shrink(group);
        }
    }
}

Task<Result<void>> Upkeep::reap(GroupId id) {
    Leading* leading = CO_TRY(replicas_.lead_now(id));
    const GroupState state = store_.find(id)->now().state;
    const std::uint64_t term = leading->tenure.term;
    const auto reaped_until = [&] {
        return state.access != model::Access::kReadWrite
                   ? Hlc{}  // The source of an import may still lift an expiry.
                   : std::min(replicas_.expiry_time(*leading),
                              leading->active.news.closed_by_all(state));
    };
    // A group remembers the time that it was asked for, so an idle one must not see a wrong clock.
    const auto has_expiries = [&] { return store_.find(id)->now().counts.expiring > 0; };
    if (!state.is_decided() || !state.is_home() || world_.mono_now() < leading->reaping.again_ ||
        leading->reaping.next_expiry_ms_ > (has_expiries() ? millis_of(reaped_until()) : 0)) {
        co_return Result<void>();
    }
    // From now on, each write with an expiry lowers this. The walk must see all earlier writes.
    leading->reaping.next_expiry_ms_ = UINT64_MAX;
    if (const std::uint64_t last = leading->proposals.last_index();
        last > store_.find(id)->now().mark.at.index) {
        static_cast<void>(co_await host_.outcome(id, {last, term}));
        static_cast<void>(CO_TRY(replicas_.lead_now(id)));
    }
    if (!has_expiries()) {
        co_return Result<void>();
    }
    std::uint64_t next_expiry_ms = UINT64_MAX;
    storage::Range rows = storage::slots(state.space(), state.slots);
    Duration worked{};
    for (bool ended = false; !ended;) {
        const MonoTime began = world_.mono_now();
        leading = CO_TRY(replicas_.lead_now(id));
        const Hlc until = reaped_until();
        auto found = CO_TRY(storage::scan_keys(store_.engine(), rows, until, kReapPage, nullptr));
        std::vector<Bytes> gone;
        for (storage::ScannedKey& key : found.items) {
            const bool is_due =
                key.expired || key.has_debris || key.fields.first_ms <= millis_of(until);
            if (is_due && replicas_.holder_of(id, *leading, store_.find(id)->now(), key.name.key)) {
                next_expiry_ms = 0;
            } else if (is_due) {
                gone.push_back(std::move(key.name.key));
            }
            if (!key.expired) {
                next_expiry_ms = std::min(
                    {next_expiry_ms, key.expires_ms.value_or(UINT64_MAX), key.fields.first_ms});
            }
        }
        // Where keys are due, the reaper must keep up with the writers.
        const world::Share share = gone.empty() ? world::Share::kTenth : world::Share::kHalf;
        CO_TRY(co_await remove_keys(id, state, std::move(gone)));
        if (!found.missing.from.empty()) {
            CO_TRY(co_await store_.load_rows({std::move(found.missing)}));
        }
        worked += std::min(kWorkOfAPageMax, world_.mono_now() - began);
        co_await world_.pace(share);
        ended = !found.next;
        rows.from = std::move(found.next).value_or(Bytes());
    }
    leading = CO_TRY(replicas_.lead_now(id));
    if (leading->tenure.term == term) {
        leading->reaping.note_expiry(next_expiry_ms);
        leading->reaping.again_ = world_.mono_now() + kRestFactor * worked;
    }
    co_return Result<void>();
}

Task<Result<void>> Upkeep::remove_keys(GroupId id, GroupState state, std::vector<Bytes> keys) {
    std::vector<model::Op> ops;
    ops.reserve(keys.size());
    for (Bytes& key : keys) {
        ops.push_back({.key = std::move(key), .action = model::Reap{}});
    }
    return reap_each(id, std::move(state), std::move(ops));
}

Task<Result<void>> Upkeep::reap_each(GroupId id, GroupState state, std::vector<model::Op> ops) {
    std::size_t at_once = kReapedAtOnce;
    while (!ops.empty()) {
        model::Request request{.context = {.keyspace = state.keyspace},
                               .policy_version = state.policy_version,
                               .watched = {},
                               .ops = {},
                               .clears = {}};
        for (; !ops.empty() && request.ops.size() < at_once; ops.pop_back()) {
            request.ops.push_back(std::move(ops.back()));
        }
        CHECK(!request.ops.empty());
        co_await world_.pace(world::Share::kHalf);
        const Result<model::Reply> reply = co_await write_for_upkeep(id, request);
        // Collections with long members may be too much for one entry together.
        if (!reply && (reply.error().code != Errc::kInvalid || std::exchange(at_once, 1) == 1)) {
            co_return std::unexpected(reply.error());
        }
        CHECK(!reply || reply->answers.size() == request.ops.size());
        for (std::size_t i = 0; i < request.ops.size(); ++i) {
            if (!reply || std::get<std::int64_t>(reply->answers[i].answer) == model::Reap::kMore) {
                ops.push_back(std::move(request.ops[i]));
            }
        }
    }
    co_return Result<void>();
}

// No client hears of this write, so it does not wait for the standbys.
Task<Result<model::Reply>> Upkeep::write_for_upkeep(GroupId id, const model::Request& request) {
    CHECK(request.id.sequence == 0, "with an id, a failover would list it as an orphan");
    const model::Context context{.write_level = model::WriteLevel::kQuorum};
    co_return co_await writes_.submit(id, request, &context);
}

// A limit may be lowered while no client writes. A request without operations only makes room.
Task<void> Upkeep::shrink(GroupId id) {
    const StoreMachine* const machine = store_.find(id);
    if (machine == nullptr) {
        co_return;
    }
    const Record& record = machine->now();
    if (record.state.limit.is_set() && record.counts.size() > record.state.limit.bytes) {
        const model::Request request{.context = {.keyspace = record.state.keyspace},
                                     .policy_version = record.state.policy_version};
        static_cast<void>(co_await write_for_upkeep(id, request));
    }
}

// ---- Trimming the past and the journal

Task<void> Upkeep::trim() {
    for (;;) {
        co_await world_.sleep_aligned(kTrimEvery);
        reads_.forget_old_events();
        for (const GroupId group : host_.groups()) {
            // Errors are ignored: the next round resumes where this one stopped.
            static_cast<void>(follower_.note_closed(group));
            static_cast<void>(co_await trim(group));
            if (const StoreMachine* const machine = store_.find(group);
                machine != nullptr && machine->now().state.journal_ms > 0) {
                static_cast<void>(co_await trim_journal(group));
            }
        }
    }
}

Task<Result<void>> Upkeep::trim_journal(GroupId id) {
    static_cast<void>(CO_TRY(replicas_.here(id)));
    StoreMachine& machine = *store_.find(id);
    const Duration kept = kept_for(machine.now().state.journal_ms);
    const WallTime now = clock_.stamping_wall();
    if (machine.is_exact() && kept < now.time_since_epoch()) {
        if (auto missing = CO_TRY(machine.trim_journal(Hlc::at(now - kept)))) {
            CO_TRY(co_await store_.load_rows({*std::move(missing)}));
        }
    }
    co_return Result<void>();
}

// Does nothing while the log is replayed: what a later entry supersedes is still current then.
Task<Result<void>> Upkeep::trim(GroupId id) {
    for (;;) {
        static_cast<void>(CO_TRY(replicas_.here(id)));
        StoreMachine* const machine = store_.find(id);
        if (!machine->is_exact() || !machine->now().is_whole()) {
            co_return Result<void>();
        }
        const Duration kept = kept_for(machine->now().state.history_ms);
        const WallTime now = clock_.stamping_wall();
        if (kept >= now.time_since_epoch()) {
            co_return Result<void>();
        }
        if (machine->past_waiting() > options_.past_names_bytes_max) {
            CO_TRY(machine->write_past_down());
        }
        const Hlc until =
            std::min(Hlc::at(now - kept), held.contains(id) ? held.at(id) : time::kHlcMax);
        Past::Trimmed step = CO_TRY(machine->trim(until));
        if (step.all) {
            co_return Result<void>();
        }
        if (!step.missing.from.empty()) {
            CO_TRY(co_await store_.load_rows({std::move(step.missing)}));
        }
        co_await world_.pace(world::Share::kHalf);
    }
}

// ---- Counting

// Counts the keys of half a partition, around its split.
//
// The counts of a partition are a sum over its log, so they do not say what each half has. Keeping
// a second sum would need a scan too, and a field in every entry. Instead both halves go on with
// the rows and the counts of the whole. Each scans them, and then logs one entry that removes what
// belongs to the other. Until then, DBSIZE waits.

Task<void> Upkeep::count() {
    for (;;) {
        bool is_left = false;
        for (const GroupId group : host_.groups()) {
            const StoreMachine* const machine = store_.find(group);
            if (const multiraft::GroupView* const here = host_.find(group);
                machine == nullptr || here == nullptr || !here->is_leader()) {
                continue;
            }
            if (const GroupState& state = machine->now().state; !state.is_counted()) {
                static_cast<void>(co_await recount(group));
                is_left = true;  // Another group may have split meanwhile, too.
            } else if (state.has_twins && state.limit.is_set()) {
                static_cast<void>(co_await weigh_halves(group));
            }
        }
        static_cast<void>(co_await world::with_deadline(
            world_.scheduler(), world_.mono_now() + (is_left ? kCountAgainAfter : kCountEvery),
            woken_by(may_count_)));
    }
}

// It scans the other half too. Otherwise a damaged leader would log its own wrong count, and all
// the sound replicas would seem to be damaged from then on.
Task<Result<void>> Upkeep::recount(GroupId id) {
    const Leading& leading = *CO_TRY(replicas_.lead_now(id));
    const StoreMachine& machine = *store_.find(id);
    const GroupState state = machine.now().state;
    // A branch that lags may still get writes from before the split, which are for both halves.
    if (leading.is_damaged || !machine.is_exact() ||
        (!state.is_home() && !leading.following.current_at())) {
        co_return fail(Errc::kRetry, "the replica cannot count its keys yet");
    }
    const Tenure tenure = leading.tenure;
    const auto [stored, since] = state.uncounted.value();
    const auto [from, until] = state.slots;
    KeyCounts surplus = machine.now().counts;
    const auto snapshot = store_.engine().snapshot();
    surplus -= CO_TRY(co_await count_rows(store_, *snapshot, state.space(), state.slots));
    KeyCounts others =
        CO_TRY(co_await count_rows(store_, *snapshot, state.space(), {stored.from, from}));
    others += CO_TRY(co_await count_rows(store_, *snapshot, state.space(), {until, stored.until}));
    Leading& still = *CO_TRY(replicas_.lead_now(id));
    if (still.tenure.life != tenure.life) {
        co_return fail(Errc::kRetry, "the replica was replaced");
    }
    if (others.keys != surplus.keys) {
        world_.log().error("replica_differs_from_its_count", {{"group", id}});
        still.is_damaged = !host_.find(id)->core.decides_alone();  // Else no other could count.
        if (still.is_damaged) {
            co_return fail(Errc::kCorrupt, "the replica is damaged");
        }
    }
    // Evictions are no property of keys. The lower half keeps those of the whole.
    surplus.evicted = from == stored.from ? 0 : surplus.evicted;
    const raft::Position at = CO_TRY(replicas_.append_control(id, Recounted{since, surplus}));
    co_return co_await host_.outcome(id, at);
}

Task<Result<std::uint64_t>> Upkeep::weigh_larger_half(GroupId id) {
    const Record& record = CO_TRY(replicas_.here(id)).machine.now();
    if (!record.state.is_counted()) {
        co_return fail(Errc::kRetry, "the partition has just split");
    }
    const std::uint64_t whole = record.counts.size();
    const auto [from, until] = record.state.slots;
    const auto snapshot = store_.engine().snapshot();
    const KeyCounts lower = CO_TRY(co_await count_rows(store_, *snapshot, record.state.space(),
                                                       {from, {(from.value + until.value) / 2}}));
    co_return std::max(lower.size(), whole - std::min(whole, lower.size()));
}

Task<Result<void>> Upkeep::weigh_halves(GroupId id) {
    const Leading& leading = *CO_TRY(replicas_.lead_now(id));
    if (const Tenure tenure = leading.tenure; !leading.larger_half) {
        const std::uint64_t bytes = CO_TRY(co_await weigh_larger_half(id));
        if (Leading& still = *CO_TRY(replicas_.lead_now(id)); still.tenure == tenure) {
            still.larger_half = bytes;
        }
    }
    co_return Result<void>();
}

// ---- Audits

// Sums of what a partition has, for the comparison of its replicas.

Task<Result<std::uint64_t>> Upkeep::begin_audit(GroupId id) {
    static_cast<void>(CO_TRY(replicas_.lead_now(id)));
    if (!store_.find(id)->now().state.is_decided()) {
        co_return fail(Errc::kRetry, "the partition is not configured yet");
    }
    const raft::Position at = CO_TRY(replicas_.append_control(id, Audit{}));
    CO_TRY(co_await host_.outcome(id, at));
    co_return at.index;
}

Result<Sum> Upkeep::sum_at(GroupId id, std::uint64_t index) const {
    StoreMachine* const machine = store_.find(id);
    if (machine == nullptr || machine->audited().index > index) {
        return fail(Errc::kNotFound, "the checksum at that index is no longer kept");
    }
    const StoreMachine::Audited& audited = machine->audited();
    if (audited.index < index && machine->now().mark.at.index >= index) {
        // The replica restarted past that index, from its disk or from a snapshot.
        return fail(Errc::kNotFound, "this replica skipped that index");
    }
    if (audited.index < index || !audited.sum) {
        return fail(Errc::kRetry, "the checksum is not ready yet");
    }
    CHECK(audited.index == index);
    CHECK(!audited.snapshot, "a finished audit holds no snapshot");
    return Sum{.index = index, .of = *audited.sum, .keys_counted = audited.keys_counted};
}

Task<void> Upkeep::sum_up() {
    for (;;) {
        co_await world_.sleep_for(kSumUpEvery);
        for (const GroupId group : host_.groups()) {
            co_await sum_up(group);
        }
    }
}

// The machine may be destroyed, or get another audit, while this task waits.
Task<void> Upkeep::sum_up(GroupId id) {
    StoreMachine* machine = store_.find(id);
    if (machine == nullptr || !machine->audited().snapshot) {
        co_return;
    }
    const std::uint64_t index = machine->audited().index;
    const std::uint64_t life = machine->life();
    CHECK(index <= machine->now().mark.at.index);
    CHECK(!machine->audited().sum);
    const auto snapshot = std::move(machine->audited().snapshot);
    const auto sum = co_await partition::sum_up(store_, machine->audited().state, *snapshot,
                                                world::Share::kTenth);
    if (!sum) {
        world_.log().error("checksum_failed", {{"group", id}, {"why", sum.error()}});
    }
    machine = store_.find(id);
    if (machine == nullptr || machine->audited().index != index) {
        co_return;
    }
    if (sum && machine->life() == life) {
        machine->audited().sum = *sum;
    } else {
        machine->audited() = {};  // Tells callers not to wait for this sum.
    }
}

}  // namespace distkv::partition
