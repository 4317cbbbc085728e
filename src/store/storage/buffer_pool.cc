#include "storage/buffer_pool.h"

#include <xxhash.h>

#include <boost/unordered/unordered_flat_set.hpp>

#include "base/id_map.h"
#include "crdt/liveness.h"
#include "storage/packed_state.h"

namespace distkv::storage {

using crdt::KeyState;
using crdt::Tag;

namespace {

// A thousand pending EXPIREs of one large string would hold a thousand copies of it. So a version
// above this size gives up its cells when a newer one comes, and the engine serves reads meanwhile.
// A follower would copy it a thousand times. It forgets such a version instead of patching it.
constexpr std::size_t kReplacedBytesMax = std::size_t{16} << 10;

// In a primary keyspace, the entry that removes a value or an amount also supersedes the removal. A
// replica that has the element in its pool drops it at once. One that loads the element before the
// next trim still gets it. So two correct versions of an element may differ in such removals.
Bytes without_superseded_removals(const PartVersion& version) {
    KeyState loaded;
    unpack(version.cells(), version.name().element, loaded);
    KeyState rest = loaded;
    for (const crdt::Effect& each : loaded.all()) {
        const auto group = loaded.all(each.field.tag);
        if (version.tag != PartName::kCore && !crdt::shows(group, {}) &&
            !crdt::has_active_owner(group)) {
            rest.erase(each.field);
        }
    }
    base::Encoder out;
    pack(rest, out);
    return std::move(out).take();
}

bool have_same_cells(const PartVersion& patched, const PartVersion& pending) {
    return patched.cells() == pending.cells() ||
           without_superseded_removals(patched) == pending.cells();
}

struct PendingVersion {
    LogPlace at;
    std::uint64_t hash = 0;
    OwnedVersion version;
    bool is_exact = true;
};

struct HashedName {
    std::uint64_t hash;
    const PartName& part;

    [[nodiscard]] const PartName& name() const { return part; }
};

HashedName hashed(const PartName& name) {
    const std::uint64_t of_key =
        XXH3_64bits_withSeed(name.key.data(), name.key.size(), name.space.value);
    return {name.tag == PartName::kCore
                ? of_key
                : XXH3_64bits_withSeed(name.element.data(), name.element.size(), of_key),
            name};
}

// A row of the table. It has at least one version, which holds its name.
struct PooledPart {
    std::uint64_t hash = 0;
    mutable OwnedVersion applied = {};
    mutable PendingVersion* newest = nullptr;

    [[nodiscard]] PartName name() const { return (applied ? applied : newest->version)->name(); }
};

// Finds a row without a look at its name.
struct AnyWithHash {
    std::uint64_t hash;
};

// The library looks for the names of these two types.
struct ByPartName {
    using is_avalanching = void;  // NOLINT(readability-identifier-naming)
    using is_transparent = void;  // NOLINT(readability-identifier-naming)
    std::size_t operator()(const auto& one) const { return one.hash; }
    bool operator()(const auto& one, const auto& other) const {
        return one.hash == other.hash && one.name() == other.name();
    }
    bool operator()(const AnyWithHash& one, const PooledPart& other) const {
        return one.hash == other.hash;
    }
};

}  // namespace

// Nothing iterates over the table, so its order does not matter.
struct BufferPool::Parts {
    using Table = boost::unordered_flat_set<PooledPart, ByPartName, ByPartName>;
    using Row = Table::iterator;

    [[nodiscard]] bool is_forgotten(const PartVersion& version) const {
        return version.core <= last_forgotten && version.core <= forgotten[version.slot];
    }

    // Returns the applied version if it is up to date. For an element, pass the number of its core.
    PartVersion* applied_in(Row row, std::uint64_t core = 0) {
        PartVersion* const version = row == table.end() ? nullptr : row->applied.get();
        if (version == nullptr ||
            (version->tag == PartName::kCore ? is_forgotten(*version) : version->core != core)) {
            return nullptr;
        }
        version->asked_for = true;
        return version;
    }

    // Call it in a loop that does nothing else. The processor then runs many rounds at once.
    void prefetch(std::uint64_t hash) {
        if (const Row row = table.find(AnyWithHash{hash}); row != table.end() && row->applied) {
            row->applied->prefetch();
        }
    }

    // Returns 0 if the core is not here.
    std::uint64_t core_of(const PartName& part) {
        const PartVersion* const core =
            applied_in(table.find(hashed({part.space, part.slot, part.key})));
        return core == nullptr ? 0 : core->core;
    }

    std::pair<Found, ByteView> find(const PartName& name, Which which) {
        const Row row = table.find(hashed(name));
        if (row == table.end()) {
            return {};
        }
        if (which == Which::kNewest && row->newest != nullptr &&
            !MUTANT(partition_ignores_pending)) {
            return {Found::kPending, row->newest->version->cells()};
        }
        const PartVersion* const version =
            applied_in(row, name.tag == PartName::kCore ? 0 : core_of(name));
        if (version == nullptr) {
            return {};
        }
        version->prefetch();
        return {Found::kApplied, version->cells()};
    }

    // Makes that version the applied one of the part. Returns `core`, or 0 if the part has none now
    // because the version is null or too large. Call make_room() afterwards.
    std::uint64_t replace(Row row, OwnedVersion version, std::uint64_t core) {
        if (version && (core == 0 || version->cost() > bytes_max / 8)) {
            version.reset();
        }
        PartVersion* const before = row == table.end() ? nullptr : row->applied.get();
        if (before != nullptr && version && before->take_cells_of(*version)) {
            return before->core = core;
        }
        if (before != nullptr) {
            counts.bytes -= before->cost();
            --counts.parts;
            ring[before->in_ring] = nullptr;
            gaps.push_back(before->in_ring);
        }
        if (!version) {
            if (row != table.end()) {
                row->newest == nullptr ? static_cast<void>(table.erase(row)) : row->applied.reset();
            }
            return 0;
        }
        if (gaps.empty()) {
            gaps.push_back(static_cast<std::uint32_t>(ring.size()));
            ring.emplace_back();
        }
        version->core = core;
        version->asked_for = before != nullptr && before->asked_for;
        version->in_ring = gaps.back();
        gaps.pop_back();
        ring[version->in_ring] = version.get();
        counts.bytes += version->cost();
        ++counts.parts;
        if (row == table.end()) {
            table.insert({.hash = hashed(version->name()).hash, .applied = std::move(version)});
        } else {
            row->applied = std::move(version);
        }
        return core;
    }

    void make_room(std::size_t cost = 0) {
        while (counts.parts > 0 && counts.bytes + cost > bytes_max) {
            hand = hand + 1 < ring.size() ? hand + 1 : 0;
            PartVersion* const version = ring[hand];
            if (version != nullptr && version->asked_for && !is_forgotten(*version)) {
                version->asked_for = false;
            } else if (version != nullptr) {
                replace(table.find(hashed(version->name())), nullptr, 0);
                ++counts.evicted;
            }
        }
    }

    // Returns the row of a version that is about to leave its queue. The caller must erase the row
    // if it has no version now, or give it one.
    Row end_pending(const PendingVersion& one) {
        const Row row = table.find(HashedName{one.hash, one.version->name()});
        CHECK(row != table.end());
        row->newest = row->newest == &one ? nullptr : row->newest;
        return row;
    }

    void promote(std::deque<PendingVersion>& queue, const LogPlace& at) {
        for (auto one = queue.begin(); one != queue.end() && one->at == at; ++one) {
            one->version->prefetch();
            prefetch(one->hash);
        }
        for (std::uint64_t core = 0; !queue.empty() && queue.front().at == at; queue.pop_front()) {
            PendingVersion& one = queue.front();
            const bool is_core = one.version->tag == PartName::kCore;
            const Row row = end_pending(one);
            const PartVersion* const before = applied_in(row, core);
            CHECK(!checks_promotions || before == nullptr || before->is_loaded_late ||
                      !one.is_exact || have_same_cells(*before, *one.version),
                  "a leader has the same cells as a follower");
            if (!one.is_exact) {
                one.version.reset();
            }
            if (is_core) {
                core = replace(row, std::move(one.version),
                               before != nullptr ? before->core : ++cores);
            } else {
                replace(row, std::move(one.version), core);
            }
        }
    }

    // While the core is not here, none of its elements counts.
    void patch(model::SpaceId space, const EncodedChange& change) {
        PartName name{space, change.slot, change.key};
        const std::uint64_t core = core_of(name);
        // `how` is one of the functions of packed_state.h.
        const auto rewrite = [&](const crdt::Field& field, const auto& how) {
            name.tag = crdt::has_element(field.tag) ? crdt::value_tag(field.tag) : PartName::kCore;
            name.element = field.element;
            const Row row = table.find(hashed(name));
            const PartVersion* const before = applied_in(row, core);
            packed.clear();
            const bool is_replaced_whole = field.tag == Tag::kIndex;  // A node has only one cell.
            if (before != nullptr && before->cells_bytes > kReplacedBytesMax &&
                !is_replaced_whole) {
                replace(row, nullptr, 0);
            } else if ((before != nullptr || is_replaced_whole) &&
                       how(before != nullptr ? before->cells() : kNoCells)) {
                OwnedVersion after = make_version(name, packed.view());
                after->is_loaded_late = before != nullptr && before->is_loaded_late;
                replace(row, std::move(after), core);
            }
        };
        if (core == 0) {
            return;
        }
        if (change.summary) {
            rewrite({}, [&](ByteView cells) {
                put_summary(cells, *change.summary, packed);
                return true;
            });
        }
        for (RowReader rows(change.cells); rows.has_more();) {
            const ByteView cell = rows.next_cell().value();
            rewrite(rows.name().field,
                    [&](ByteView cells) { return put_if_newer(cells, rows.name(), cell, packed); });
        }
        for (RowReader rows(change.superseded); rows.has_more();) {
            CHECK(rows.next_name());
            rewrite(rows.name().field,
                    [&](ByteView cells) { return drop(cells, rows.name(), packed); });
        }
    }

    OwnedVersion version_of(const PartName& name, const KeyState& cells) {
        pack(cells, packed);
        OwnedVersion version = make_version(name, packed.view());
        packed.clear();
        return version;
    }

    std::size_t bytes_max = 0;
    bool checks_promotions = false;
    PoolCounts counts;
    Table table;
    base::IdMap<GroupId, std::deque<PendingVersion>> pending;  // In the order of the log.
    std::deque<PartVersion*> ring;    // The applied versions, for the CLOCK hand.
    std::vector<std::uint32_t> gaps;  // The places of the ring that are null.
    std::size_t hand = 0;
    std::uint64_t cores = 0;  // The last number that a core got.
    // By slot: cores up to this number are forgotten. They keep their memory until the hand comes.
    std::vector<std::uint64_t> forgotten = std::vector<std::uint64_t>(model::kSlots);
    std::uint64_t last_forgotten = 0;  // Their greatest. It spares most lookups a cache miss.
    base::Encoder packed;
};

BufferPool::BufferPool(std::size_t bytes_max) : parts_(std::make_unique<Parts>()) {
    parts_->bytes_max = bytes_max;
}

BufferPool::~BufferPool() = default;

const PoolCounts& BufferPool::counts() const {
    return parts_->counts;
}

// A planted bug must go on until its checker sees it.
void BufferPool::check_promotions() {
    parts_->checks_promotions = !base::any_mutant_is_on();
}

void BufferPool::prefetch_cores(model::SpaceId space, std::span<const ByteView> keys) const {
    std::array<std::uint64_t, kPrefetchedMax> hashes;
    CHECK(keys.size() <= hashes.size());
    for (std::size_t i = 0; i < keys.size(); ++i) {
        hashes[i] = hashed({space, {}, keys[i]}).hash;
    }
    for (const std::uint64_t hash : std::span(hashes).first(keys.size())) {
        parts_->prefetch(hash);
    }
}

BufferPool::Found BufferPool::find(const PartName& name, Which which, KeyState& into) {
    const auto [found, cells] = parts_->find(name, which);
    ++(found == Found::kNothing ? parts_->counts.misses : parts_->counts.hits);
    if (found != Found::kNothing) {
        into.whole = name.tag != PartName::kCore;
        unpack(cells, name.element, into);
    }
    return found;
}

std::optional<model::ValueView> BufferPool::find_lone_value(const PartName& name, Which which) {
    const auto [found, cells] = parts_->find(name, which);
    const auto value = found == Found::kNothing ? std::nullopt : lone_value(cells);
    parts_->counts.hits += value ? 1 : 0;
    return value;
}

void BufferPool::keep(const PartName& name, const KeyState& cells) {
    OwnedVersion version = parts_->version_of(name, cells);
    parts_->make_room(version->cost() > parts_->bytes_max / 8 ? 0 : version->cost());
    const Parts::Row row = parts_->table.find(hashed(name));
    version->is_loaded_late = row != parts_->table.end() && row->newest != nullptr;
    parts_->replace(row, std::move(version),
                    name.tag == PartName::kCore ? ++parts_->cores : parts_->core_of(name));
}

void BufferPool::put_pending(GroupId group, const LogPlace& at, const PartName& name,
                             const KeyState& cells, bool is_exact) {
    std::deque<PendingVersion>& queue = parts_->pending[group];
    CHECK(name.tag == PartName::kCore ? queue.empty() || queue.back().at.index <= at.index
                                      : !queue.empty() && queue.back().at == at);
    const HashedName sought = hashed(name);
    PendingVersion& added =
        queue.emplace_back(at, sought.hash, parts_->version_of(name, cells), is_exact);
    const Parts::Row row = parts_->table.find(sought);
    if (row == parts_->table.end()) {
        parts_->table.insert({.hash = sought.hash, .newest = &added});
    } else if (PendingVersion* const before = std::exchange(row->newest, &added)) {
        added.is_exact = is_exact && before->is_exact;
        if (before->version->cells_bytes > kReplacedBytesMax) {
            before->version = make_version(name, {});
            before->is_exact = false;
        }
    }
}

bool BufferPool::is_pending(const PartName& name) const {
    const Parts::Row row = parts_->table.find(hashed(name));
    return row != parts_->table.end() && row->newest != nullptr;
}

BufferPool::Cores BufferPool::pending_cores(GroupId group) const {
    Cores all;
    for (const PendingVersion& one : parts_->pending[group]) {
        const PartName name = one.version->name();
        if (name.tag == PartName::kCore &&
            parts_->table.find(HashedName{one.hash, name})->newest == &one) {
            auto& [key, core] = all.emplace_back();
            key = {name.space, name.slot, Bytes(name.key)};
            core.whole = false;
            unpack(one.version->cells(), {}, core);
        }
    }
    return all;
}

void BufferPool::drop_pending(GroupId group, const LogPlace& below) {
    auto* const queue = parts_->pending.find(group);
    for (; queue != nullptr && !queue->empty() && queue->front().at < below; queue->pop_front()) {
        const Parts::Row row = parts_->end_pending(queue->front());
        if (!row->applied && row->newest == nullptr) {
            parts_->table.erase(row);
        }
    }
    if (below.term == UINT64_MAX) {
        parts_->pending.erase(group);
    }
}

// Two entries with the same index and term have the same log before them. So a version whose place
// matches is right, even if its leader has been deposed since.
void BufferPool::apply(GroupId group, const LogPlace& at, model::SpaceId space,
                       std::span<const EncodedChange> changes) {
    drop_pending(group, at);
    auto* const queue = parts_->pending.find(group);
    const bool is_own = queue != nullptr && !queue->empty() && queue->front().at == at;
    if (!is_own || parts_->checks_promotions) {
        for (const EncodedChange& change : changes) {
            parts_->patch(space, change);
        }
        parts_->packed.clear();
    }
    if (is_own) {
        parts_->promote(*queue, at);
    }
    parts_->make_room();
}

void BufferPool::forget(const PartName& core) {
    parts_->replace(parts_->table.find(hashed(core)), nullptr, 0);
}

void BufferPool::forget(model::SlotRange slots) {
    parts_->last_forgotten = parts_->cores;
    std::ranges::fill(std::span(parts_->forgotten)
                          .subspan(slots.from.value, slots.until.value - slots.from.value),
                      parts_->cores);
}

}  // namespace distkv::storage
