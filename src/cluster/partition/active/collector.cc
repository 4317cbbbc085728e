#include "partition/active/collector.h"

#include "commands/active/merge.h"
#include "commands/active/siblings.h"
#include "crdt/cell.h"
#include "crdt/liveness.h"
#include "crdt/merge.h"
#include "crdt/types/siblings.h"
#include "model/feature_level.h"
#include "model/hidden.h"
#include "partition/active/cell_walk.h"
#include "storage/key_load.h"
#include "world/scope.h"

namespace distkv::partition {

using model::VersionVector;

namespace {

// The rows that one walk has dropped are trimmed before the next.
constexpr Duration kCollectEvery = std::chrono::seconds(5);
// After a step that finds nothing. Steps with work go on at once, to keep up with the writes.
constexpr Duration kRestAfterStep = std::chrono::milliseconds(10);
constexpr int kRestForSlowStep = 4;  // Times as long as the step, up to a second.
constexpr Duration kTendEvery = std::chrono::milliseconds(25);
constexpr std::size_t kTendedAtOnce = 16;

// Gives a walk its cells, but no void ones, and tells it where a group or a key ends.
EachCell feeding(auto& walk) {
    return [&walk](storage::VersionKey row, ByteView bytes) -> Result<void> {
        if (row.name.key != walk.key) {
            walk.end_key();
            walk.key = row.name.key;
        }
        if (row.is_summary()) {
            walk.core.summary = TRY(crdt::decode_summary(bytes));
            return {};
        }
        if (!walk.group.empty() && (row.field.tag != walk.group[0].field.tag ||
                                    row.field.element != walk.group[0].field.element)) {
            walk.end_group();
        }
        crdt::Effect cell = TRY(storage::decode_effect(std::move(row), bytes));
        if (!crdt::is_void(cell)) {
            walk.add(std::move(cell));
        }
        return {};
    };
}

// Whether the key has a lifetime and no value. That happens if two regions have each removed a part
// of a collection, so that neither has seen it become empty.
bool has_only_a_lifetime(const crdt::KeyState& core) {
    const crdt::Header header = crdt::header_of(core);
    return header.newest_setting != model::Dot{} &&
           crdt::type_at(core, header, {}) == crdt::Type::kNone;
}

// Takes the cells of a partition that has been active, and notes what the reaper must look at.
struct StrayWalk {
    void add(crdt::Effect cell) {
        if (!crdt::has_element(cell.field.tag)) {
            core.put(std::move(cell));
        } else if (core.summary.has_strays) {
            group.push_back(std::move(cell));
        }
    }

    void end_group() {
        if (!group.empty() && !crdt::shows(group, crdt::header_of(core))) {
            const crdt::Field& field = group[0].field;
            elements.push_back(
                {key, model::Reap{std::to_underlying(crdt::value_tag(field.tag)), field.element}});
        }
        group.clear();
    }

    void end_key() {
        end_group();
        if (has_only_a_lifetime(core)) {
            elements.push_back({key, model::Reap{}});
        }
        const bool is_half_collected = core.all().empty() && core.summary != crdt::Summary();
        if (core.summary.has_strays || is_half_collected || crdt::has_active_owner(core.all())) {
            keys.push_back({key, model::Reap{.ends_strays = true}});
        }
        core = {};
    }

    Bytes key;
    crdt::KeyState core;
    crdt::Effects group;
    std::vector<model::Op> elements;
    std::vector<model::Op> keys;
};

// Whether the branch keeps pieces of an unfinished difference that it no longer needs, because it
// has caught up with all peers since their sender fell silent.
bool has_needless_pieces(const ActiveLead& lead, const GroupState& state, MonoTime now) {
    const Peering& peering = lead.proposed;
    return peering.backlog.first < peering.backlog.end && !peering.is_busy() &&
           lead.news.current_at(state, now) > lead.backlog_held_until;
}

}  // namespace

// Takes cells in their order, and notes where there is something to drop.
struct Collector::Walk {
    struct Found {
        Bytes key;
        std::variant<crdt::Field, commands::Remains> what;  // A group of cells, or the core.
    };

    void add(crdt::Effect cell) {
        if (crdt::has_element(cell.field.tag)) {
            remains.has_elements = true;
        } else {
            core.put(cell);
        }
        if (crdt::type_of(cell.field.tag) != crdt::Type::kNone) {
            group.push_back(std::move(cell));
        }
    }

    // Returns the key's note of a renewal, if the branch has all that was written before it.
    [[nodiscard]] const crdt::Cell* due_renewal() const {
        const crdt::Cell* const note = core.find(crdt::Tag::kRenewal, {}, {});
        return note != nullptr && note->dot.hlc <= closed ? note : nullptr;
    }

    void end_group() {
        CHECK(!group.empty());
        const crdt::Header header = crdt::header_of(core);
        if (const crdt::Field& field = group[0].field;
            due_renewal() != nullptr && crdt::has_element(field.tag)) {
            reaped.push_back({key, model::Reap{std::to_underlying(field.tag), field.element}});
        } else if (!crdt::has_renewal(core) && !crdt::garbage(group, header, settled).empty()) {
            found.push_back({key, group[0].field});
        }
        const bool is_held = !crdt::shows(group, header);
        for (const auto& [field, cell] : std::exchange(group, {})) {
            remains.has_covered = remains.has_covered || header.cleared.covers(cell.dot);
            held_bytes += is_held ? key.size() + field.element.size() + cell.value.size() : 0;
        }
    }

    void end_key() {
        if (!group.empty()) {
            end_group();
        }
        if (const crdt::Cell* const note = due_renewal()) {
            reaped.push_back({key, model::Reap{.ends_strays = true}});
            remains.restored = note->dot;
            found.push_back({key, remains});
        } else if (core.summary != crdt::Summary() && !MUTANT(active_keeps_headers) &&
                   commands::bare_core(core, remains, settled) != core) {
            found.push_back({key, remains});
        }
        const crdt::Header header = crdt::header_of(core);
        if (has_only_a_lifetime(core)) {
            reaped.push_back({key, model::Reap{}});
        }
        const auto siblings = crdt::living_siblings(core.group(crdt::Tag::kSiblings), header);
        crowded_keys += siblings && siblings->size() >= commands::kManySiblings ? 1 : 0;
        if (model::hidden_kind(key) == model::Hidden::kCounter) {
            counters.push_back(key);
        }
        is_clean =
            is_clean && !crdt::has_debris(core) && !crdt::has_renewal(core) &&
            (!remains.has_elements || !core.summary.nothing_lives() || !settled.covers(littered));
        core = {};
        remains = {};
    }

    GroupState state;
    VersionVector seen;
    VersionVector settled;
    Hlc closed;  // The branch has all writes of its peers up to here.
    VersionVector littered = {};
    Bytes key = {};
    crdt::KeyState core = {};
    crdt::Effects group = {};
    commands::Remains remains = {};
    std::vector<Found> found = {};
    std::vector<model::Op> reaped = {};  // These are writes of the region, and travel.
    std::uint64_t held_bytes = 0;
    std::uint64_t crowded_keys = 0;
    std::vector<Bytes> counters = {};
    std::optional<MonoTime> rested_at = {};
    bool is_clean = true;  // Another walk would find nothing, unless something is written.
};

Task<void> Collector::run() {
    for (;;) {
        co_await world_.sleep_for(kCollectEvery);
        for (const GroupId group : host_.groups()) {
            static_cast<void>(co_await collect(group));  // The next walk finds it again.
        }
    }
}

Task<Result<void>> Collector::collect(GroupId id) {
    Leading& leading = *CO_TRY(replicas_.lead_now(id));
    const Tenure tenure = leading.tenure;
    ActiveLead& before = leading.active;
    const Record& record = store_.find(id)->now();
    if (record.state.was_active) {
        co_return co_await remove_strays(id);
    }
    if (has_needless_pieces(before, record.state, world_.mono_now())) {
        const auto give_up = [&](commands::Workspace&, Merged& merged) {
            Peering::Backlog& backlog = merged.peering.emplace(before.proposed).backlog;
            backlog.first = backlog.end;
            return Result<void>();
        };
        static_cast<void>(CO_TRY(proposer_.try_merged(id, {}, give_up)));
    }
    Walk walk{
        record.state, shared_part(record.seen), before.news.settled(record.state, record.seen),
        record.peering.renewals == 0
            ? Hlc{}
            : std::min(replicas_.expiry_time(leading), before.news.closed_by_all(record.state))};
    CHECK(walk.seen.covers(walk.settled), "only writes that are applied here are settled");
    if (MUTANT(active_collects_too_early)) {
        walk.settled = walk.seen;
    }
    if (!before.clean_at) {
        before.littered.join(walk.seen);  // An earlier leader may have left anything.
    }
    walk.littered = shared_part(before.littered);
    const bool is_clean =
        before.clean_at && (before.clean_at == std::pair(walk.seen, walk.settled) ||
                            before.clean_at->second.covers(walk.littered));
    const std::pair members(record.state.policy_version, record.state.is_paused);
    if (!record.state.rules().merges || (is_clean && before.counters_found == members)) {
        co_return Result<void>();
    }
    CO_TRY(co_await walk_cells(store_, CellRange::all_of(store_, id), feeding(walk),
                               [&] { return drop_found(id, walk); }));
    walk.end_key();
    CO_TRY(co_await drop_found(id, walk));
    Leading& after = *CO_TRY(replicas_.lead_now(id));
    if (after.tenure != tenure) {
        co_return Result<void>();
    }
    ActiveLead& lead = after.active;
    lead.held_bytes = walk.held_bytes;
    lead.crowded_keys = walk.crowded_keys;
    if (std::exchange(lead.counters_found, members) != members) {
        for (Bytes& name : walk.counters) {
            lead.escrow.open.try_emplace(std::move(name));
        }
    }
    if (walk.is_clean) {
        lead.clean_at = {walk.seen, walk.settled};
    }
    co_return Result<void>();
}

// The keys may have changed since the snapshot, so each is judged again.
Task<Result<void>> Collector::drop_found(GroupId id, Walk& walk) {
    if (walk.found.empty() && walk.reaped.empty()) {
        const MonoTime now = world_.mono_now();
        co_await world_.sleep_for(
            std::clamp<Duration>(kRestForSlowStep * (now - walk.rested_at.value_or(now)),
                                 kRestAfterStep, std::chrono::seconds(1)));
        walk.rested_at = world_.mono_now();
        co_return Result<void>();
    }
    walk.is_clean = false;
    walk.rested_at.reset();
    CO_TRY(co_await upkeep_.reap_each(id, walk.state, std::exchange(walk.reaped, {})));
    // A comparison of regions holds the branch for a moment. If the walk gave up for that, the next
    // one might meet the next comparison.
    while (upkeep_.held.contains(id)) {
        co_await world_.sleep_for(kRestAfterStep);
    }
    const auto make = [&](commands::Workspace& keys, Merged& merged) -> Result<void> {
        Peering& peering = merged.peering.emplace(replicas_.last_led(id)->active.proposed);
        if (peering.is_busy() || peering.is_outdated || upkeep_.held.contains(id) ||
            store_.find(id)->now().state.sealed) {
            return fail(Errc::kRetry, "this region's copy must stay as it is for now");
        }
        peering.collected.join(MUTANT(active_collects_too_early) ? VersionVector() : walk.settled);
        keys.branch().marks_lives = options_.feature_level() >= model::kFeatureLevel2;
        for (const auto& [name, what] : walk.found) {  // An error spoils the workspace.
            if (const auto key = keys.open(name)) {
                static_cast<void>(std::visit(
                    [&](const auto& one) {
                        return commands::collect(keys, **key, one, walk.settled);
                    },
                    what));
            }
        }
        return {};
    };
    CO_TRY(co_await proposer_.write_merged(id, make));
    walk.found.clear();
    co_return Result<void>();
}

// A primary partition leaves no strays, so one walk finds them all.
Task<Result<void>> Collector::remove_strays(GroupId id) {
    const Leading& before = *CO_TRY(replicas_.lead_now(id));
    const GroupState state = store_.find(id)->now().state;
    if (!state.is_home() || before.active.clean_at) {
        co_return Result<void>();
    }
    const Tenure tenure = before.tenure;
    StrayWalk walk;
    // The dead elements of a key are removed first, and only then the mark that says that it has
    // some.
    const auto remove_found = [&]() -> Task<Result<void>> {
        co_await world_.sleep_for(kRestAfterStep);
        CO_TRY(co_await upkeep_.reap_each(id, state, std::exchange(walk.elements, {})));
        co_return co_await upkeep_.reap_each(id, state, std::exchange(walk.keys, {}));
    };
    CO_TRY(co_await walk_cells(store_, CellRange::all_of(store_, id), feeding(walk), remove_found));
    walk.end_key();
    CO_TRY(co_await remove_found());
    if (Leading& after = *CO_TRY(replicas_.lead_now(id)); after.tenure == tenure) {
        after.active.clean_at.emplace();
    }
    co_return Result<void>();
}

// Each branch takes its counters in turn. One that cannot commit holds up no other.
Task<void> Collector::tend_counters() {
    world::Scope tending(world_.scheduler());
    for (;; co_await world_.sleep_aligned(kTendEvery)) {
        for (const auto& [id, machine] : store_.machines()) {
            Leading* const leading = replicas_.last_led(id);
            if (leading != nullptr && !leading->active.escrow.open.empty() &&
                tending_.insert(id).second) {
                tending.spawn("tend", tend_some(id));
            }
        }
    }
}

Task<void> Collector::tend_some(GroupId id) {
    if (const auto leading = replicas_.lead_now(id);
        leading && !(*leading)->active.has_stand_in()) {
        ActiveLead& lead = (*leading)->active;
        const auto& open = lead.escrow.open;
        std::vector<Bytes> names;
        auto next = open.upper_bound(lead.tended_last);
        for (; next != open.end() && names.size() < kTendedAtOnce; ++next) {
            names.push_back(next->first);
        }
        lead.tended_last = next == open.end() ? "" : names.back();
        // To reap a counter is to tend it.
        static_cast<void>(
            co_await upkeep_.remove_keys(id, store_.find(id)->now().state, std::move(names)));
    }
    tending_.erase(id);
}

}  // namespace distkv::partition
