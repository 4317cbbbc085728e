// Counts the keys of half a partition, around its split.
//
// The counts of a partition are a sum over its log, so they do not say what each half has. Keeping
// a second sum would need a scan too, and a field in every entry. Instead both halves go on with
// the rows and the counts of the whole. Each scans them, and then logs one entry that removes what
// belongs to the other. Until then, DBSIZE waits.

#include "model/hidden.h"
#include "partition/upkeep/upkeep.h"
#include "storage/scan.h"
#include "world/deadline.h"

namespace distkv::partition {

namespace {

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

}  // namespace

Task<void> Upkeep::count() {
    const auto woken = [this]() -> Task<Result<void>> {
        co_await may_count_.wait();
        co_return Result<void>();
    };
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
            woken()));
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

}  // namespace distkv::partition
