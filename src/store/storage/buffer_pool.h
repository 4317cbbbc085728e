// The cells of keys that are in memory. A versioned lookup in an engine costs microseconds; a hit
// here does not.
//
// The pool holds *parts*: the core of a key (the summary, and every cell that belongs to no
// element), and the elements and index nodes of collections one by one. A part may have two kinds
// of version.
//
// Its *applied* version is a cache of the engine. A partition's state machine updates the engine
// and the pool in one step, so it is never out of date, and never ahead. When the budget is used
// up, the CLOCK algorithm evicts those that were not used since its hand last passed.
//
// Its *pending* versions are what a leader has proposed and not yet applied. The next write builds
// on the newest of them, so writes need not wait for each other. They exist nowhere else, and so
// are neither evicted nor forgotten. When its entry is applied, a pending version is *promoted*: it
// takes the place of the applied one. A follower has none, and patches its parts instead.
#pragma once

#include "crdt/key_state.h"
#include "model/key_name.h"
#include "model/op.h"
#include "storage/change_set.h"

namespace distkv::storage {

struct PartName {
    static constexpr crdt::Tag kCore = crdt::Tag::kSummary;

    model::SpaceId space;
    SlotId slot;
    ByteView key;
    crdt::Tag tag = kCore;  // The amounts of an element go under the tag of its value.
    ByteView element = {};

    static PartName of(const model::KeyName& name, crdt::Tag tag = kCore, ByteView element = {}) {
        return {name.space, name.slot, name.key, tag, element};
    }
    bool operator==(const PartName&) const = default;
};

// Where a change set stands in the log of its group. One entry may have several, each with its
// stamp.
struct LogPlace {
    std::uint64_t term = 0;
    std::uint64_t index = 0;
    Hlc stamp;

    auto operator<=>(const LogPlace&) const = default;
};

struct PoolCounts {
    std::uint64_t hits = 0;
    std::uint64_t misses = 0;
    std::uint64_t evicted = 0;
    std::size_t parts = 0;  // These two count applied versions only.
    std::size_t bytes = 0;  // An estimate that includes the overhead of each part.
};

class BufferPool {
public:
    enum class Which : std::uint8_t { kApplied, kNewest };  // Only writes may ask for the newest.
    enum class Found : std::uint8_t { kNothing, kApplied, kPending };

    explicit BufferPool(std::size_t bytes_max);
    ~BufferPool();
    BufferPool(const BufferPool&) = delete;
    BufferPool& operator=(const BufferPool&) = delete;

    // A lookup in a large pool misses the processor's cache three times, one after the other. For
    // keys that are announced here together, those waits overlap. It changes no result.
    static constexpr std::size_t kPrefetchedMax = 16;
    void prefetch_cores(model::SpaceId space, std::span<const ByteView> keys) const;

    // Copies the cells of a part into a new state.
    Found find(const PartName& name, Which which, crdt::KeyState& into);
    // Returns the value of a part if it is here and has no other cell. The view is valid until the
    // pool changes.
    std::optional<model::ValueView> find_lone_value(const PartName& name, Which which);

    // Keeps what was just loaded from the engine, unless it is larger than an eighth of the budget.
    // An element is kept only while the core of its key is.
    void keep(const PartName& name, const crdt::KeyState& cells);

    // ---- At the leader

    // Adds the cells that a part will have after that change set. Each key that it changes must
    // come with its core first. If the engine may have more cells of the part, pass `is_exact` as
    // false: the version is then not promoted.
    void put_pending(GroupId group, const LogPlace& at, const PartName& name,
                     const crdt::KeyState& cells, bool is_exact = true);
    [[nodiscard]] bool is_pending(const PartName& name) const;
    // Returns each key of the group that has a pending version, with its newest core.
    using Cores = std::vector<std::pair<model::KeyName, crdt::KeyState>>;
    [[nodiscard]] Cores pending_cores(GroupId group) const;
    // Drops the pending versions below that place, or all. If their entries are applied all the
    // same, the parts are patched.
    void drop_pending(GroupId group, const LogPlace& below = {.term = UINT64_MAX});

    // ---- When the engine has accepted a change

    // Promotes the versions of a change set, or patches the parts that are here. Patching adds no
    // part but a node of an index, which the next write is likely to need. add_to() must have
    // checked the changes.
    void apply(GroupId group, const LogPlace& at, model::SpaceId space,
               std::span<const EncodedChange> changes);
    // Instead of that: forgets a key by its core, or the keys of these slots in every space. The
    // time is independent of their size.
    void forget(const PartName& core);
    void forget(model::SlotRange slots);

    // From now on the leader also patches, and stops the process if a promotion gives other cells.
    void check_promotions();

    [[nodiscard]] const PoolCounts& counts() const;

private:
    struct Parts;
    std::unique_ptr<Parts> parts_;  // Hidden here because its hash table is slow to compile.
};

}  // namespace distkv::storage
