// The memory tier: the latest cells of keys that were asked for lately, under a budget of bytes. A
// versioned lookup in an engine costs microseconds; a hit here does not.
//
// It holds parts: the core of a key (every cell that belongs to no element, and the summary), and
// elements of collections one by one. A part that is here is up to date: the caller that applies a
// change to the engine tells the tier in the same step. That adds no missing part, except a node
// of an index: the next write is likely to need it.
//
// When the budget is used up, the CLOCK algorithm evicts parts unused since its hand last passed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "crdt/key_state.h"
#include "model/key_name.h"
#include "model/value_view.h"
#include "storage/change_set.h"
#include "storage/key_load.h"

namespace distkv::storage {

struct TierCounts {
    std::uint64_t hits = 0;
    std::uint64_t misses = 0;
    std::uint64_t evicted = 0;
    std::size_t parts = 0;
    std::size_t bytes = 0;  // An estimate that includes the overhead of each part.
};

class MemoryTier {
public:
    explicit MemoryTier(std::size_t bytes_max);
    ~MemoryTier();
    MemoryTier(const MemoryTier&) = delete;
    MemoryTier& operator=(const MemoryTier&) = delete;

    // Returns the wanted cells if all are here. Returns nullopt for a want that takes a scan:
    // `whole`, and `amounts` if there may be any.
    std::optional<crdt::KeyState> find(const model::KeyName& name, const Want& want = {});

    // Returns a key's value if it is here and is its only cell (packed_state.h). Else try find().
    std::optional<model::ValueView> find_lone_value(model::SpaceId space, model::SlotId slot,
                                                    base::ByteView key,
                                                    model::VersionVector* clears = nullptr);

    // Keeps what load_key() returned for that want. A part that is larger than an eighth of the
    // budget is not kept.
    void keep(const model::KeyName& name, const Want& want, const crdt::KeyState& loaded);

    // The same for load_element(). `prefix` is the element's (version_key.h). An element is kept
    // only while the core of its key is.
    std::optional<crdt::KeyState> find_element(base::ByteView prefix);
    void keep_element(base::ByteView prefix, const crdt::KeyState& cells);

    // Returns the value of an element if it is here and is the element's only cell.
    std::optional<base::Bytes> find_lone_element(base::ByteView prefix);

    // Applies a change that add_to() has checked, when the engine applies it.
    void apply(model::SpaceId space, const EncodedChange& change);
    // Instead of that: forgets the key, in a time independent of the size of the change.
    void forget(model::SpaceId space, const EncodedChange& change);

    // Forgets the keys of these slots in every space, in a time independent of their number.
    void forget(model::SlotRange slots);

    [[nodiscard]] const TierCounts& counts() const;

private:
    class Parts;
    std::unique_ptr<Parts> parts_;  // Hidden here because its hash map is slow to compile.
};

}  // namespace distkv::storage
