#include "storage/memory_tier.h"

#include <xxhash.h>

#include <algorithm>
#include <deque>
#include <new>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "crdt/liveness.h"
#include "storage/packed_state.h"
#include "storage/version_key.h"

namespace distkv::storage {

using base::Bytes;
using base::ByteView;
using crdt::Effect;
using crdt::KeyState;
using crdt::Tag;
using model::KeyName;

namespace {

// Beside its name and its cells a part costs its slot, its place in the map and an allocation.
constexpr std::size_t kPartBytes = 112;
constexpr std::size_t kCacheLineBytes = 64;

struct HashOfHash {
    // The library looks for that name.
    // NOLINTNEXTLINE(readability-identifier-naming)
    using is_avalanching = void;
    std::size_t operator()(std::uint64_t hash) const { return hash; }
};

}  // namespace

class MemoryTier::Parts {
public:
    // An element belongs to the core that was here when it was added, and goes with that core. So
    // forgetting a core forgets the whole key.
    using Core = std::uint64_t;
    static constexpr Core kNone = 0;

    // The name and the cells follow this struct in memory, so that a lookup misses the processor's
    // cache twice, not three times.
    struct Part {
        Core core = kNone;
        std::uint32_t slot = 0;
        std::uint32_t name_bytes = 0;
        std::uint32_t cells_bytes = 0;  // As pack() writes them.
        bool asked_for = false;

        [[nodiscard]] char* data() { return reinterpret_cast<char*>(this + 1); }
        [[nodiscard]] ByteView name() { return {data(), name_bytes}; }
        [[nodiscard]] ByteView cells() { return {data() + name_bytes, cells_bytes}; }
        [[nodiscard]] std::size_t size() const { return sizeof(Part) + name_bytes + cells_bytes; }
        [[nodiscard]] std::size_t cost() const { return kPartBytes + name_bytes + cells_bytes; }
        void add_to(KeyState& state) { unpack(cells(), state); }
    };

    explicit Parts(std::size_t bytes_max) : bytes_max_(bytes_max) {}

    // Returns null if the part is not here. Counts neither a hit nor a miss.
    Part* find(ByteView name) {
        const auto found = places_.find(hash_of(name));
        if (found == places_.end()) {
            return nullptr;
        }
        Part& part = *found->second;
        // The cells are read next. Overlap their cache misses with that of the name.
        __builtin_prefetch(part.data() + kCacheLineBytes);
        __builtin_prefetch(part.data() + 2 * kCacheLineBytes);
        if (part.name() != name || is_forgotten(part)) {
            return nullptr;
        }
        part.asked_for = true;
        return &part;
    }
    Part* find_element(ByteView name, Core core) {
        Part* const part = find(name);
        return part != nullptr && part->core == core ? part : nullptr;
    }

    Core core_of(ByteView element) {
        const Part* const core = find(element.substr(0, key_extent(element).value_or(0)));
        return core == nullptr ? kNone : core->core;
    }

    // Returns the core under which elements may be kept; kNone if the core was not kept.
    Core put_core(ByteView name, const KeyState& state) {
        if (const Part* const there = find(name)) {
            return there->core;  // It is up to date.
        }
        return put(name, state, ++cores_) ? cores_ : kNone;
    }

    // Replaces the part with that name or, very rarely, another one with the same hash.
    bool put(ByteView name, const KeyState& state, Core core) {
        packed_.clear();
        pack(state, packed_);
        const std::size_t cost = kPartBytes + name.size() + packed_.view().size();
        make_room(cost > bytes_max_ / 8 ? 0 : cost);
        return put_packed(name, core);
    }

    // As rewrite(), for a part without cells that is not here.
    void put_new(ByteView name, Core core, const auto& change) {
        packed_.clear();
        if (change(kNoCells, packed_)) {
            put_packed(name, core);
        }
    }

    bool put_packed(ByteView name, Core core) {
        const std::uint64_t hash = hash_of(name);
        erase(hash);
        Owned part = make({.core = core}, name);
        if (!part) {
            return false;
        }
        if (free_.empty()) {
            free_.push_back(static_cast<std::uint32_t>(slots_.size()));
            slots_.emplace_back();
        }
        part->slot = free_.back();
        free_.pop_back();
        ++counts.parts;
        enter(hash, std::move(part));
        return true;
    }

    // Calls `change(cells, out)`, one of those in packed_state.h. Returns the part, which may have
    // moved; or null if it has become too large, and is gone. Call make_room() afterwards.
    Part* rewrite(Part* part, const auto& change) {
        packed_.clear();
        if (part == nullptr || !change(part->cells(), packed_)) {
            return part;
        }
        if (packed_.view().size() == part->cells_bytes) {
            std::ranges::copy(packed_.view(), part->data() + part->name_bytes);
            return part;
        }
        const std::uint64_t hash = hash_of(part->name());
        Owned next = make(*part, part->name());
        if (!next) {
            erase(hash);
            return nullptr;
        }
        counts.bytes -= part->cost();
        return enter(hash, std::move(next));
    }

    // A key's core is named by the key's prefix. The result is valid until the next call.
    ByteView name_of(model::SpaceId space, model::SlotId slot, ByteView key) {
        asked_.clear();
        put_key_prefix(space, slot, key, asked_);
        return asked_;
    }
    ByteView name_of(const KeyName& name) { return name_of(name.space, name.slot, name.key); }

    // Extends the last result of name_of(). Amounts go under the name of the element's value.
    ByteView name_of_element(std::size_t key_bytes, const crdt::Field& field) {
        put_element_suffix(crdt::value_tag(field.tag), field.element, asked_.erase(key_bytes));
        return asked_;
    }

    void forget(ByteView name) { erase(hash_of(name)); }

    // Forgotten parts keep their memory until the hand reaches them, or they are replaced.
    void forget(model::SlotRange slots) {
        last_forgotten_ = cores_;
        std::fill(forgotten_.begin() + static_cast<std::ptrdiff_t>(slots.from.value),
                  forgotten_.begin() + static_cast<std::ptrdiff_t>(slots.until.value), cores_);
    }

    void make_room(std::size_t cost) {
        while (counts.parts > 0 && counts.bytes + cost > bytes_max_) {
            hand_ = hand_ + 1 < slots_.size() ? hand_ + 1 : 0;
            Part* const part = slots_[hand_].get();
            if (part != nullptr &&
                (!std::exchange(part->asked_for, false) || is_forgotten(*part))) {
                erase(hash_of(part->name()));
                ++counts.evicted;
            }
        }
    }

    TierCounts counts;

private:
    struct Free {
        void operator()(Part* part) const { ::operator delete(part, part->size()); }
    };
    using Owned = std::unique_ptr<Part, Free>;

    static std::uint64_t hash_of(ByteView name) { return XXH3_64bits(name.data(), name.size()); }

    // Returns a part with the cells in `packed_`; null if that would be too large.
    Owned make(Part head, ByteView name) const {
        head.name_bytes = static_cast<std::uint32_t>(name.size());
        head.cells_bytes = static_cast<std::uint32_t>(packed_.view().size());
        if (head.cost() > bytes_max_ / 8) {
            return nullptr;
        }
        Owned part(new (::operator new(head.size())) Part(head));
        std::ranges::copy(packed_.view(), std::ranges::copy(name, part->data()).out);
        return part;
    }

    Part* enter(std::uint64_t hash, Owned part) {
        counts.bytes += part->cost();
        Owned& slot = slots_[part->slot];
        slot = std::move(part);
        return places_[hash] = slot.get();
    }

    void erase(std::uint64_t hash) {
        if (const auto found = places_.find(hash); found != places_.end()) {
            const Part& part = *found->second;
            places_.erase(found);
            counts.bytes -= part.cost();
            --counts.parts;
            free_.push_back(part.slot);
            slots_[part.slot].reset();
        }
    }

    [[nodiscard]] bool is_forgotten(Part& part) const {
        return part.core <= last_forgotten_ && part.core <= forgotten_[slot_of(part.name()).value];
    }

    std::size_t bytes_max_;
    // By the hash of the name: the map need not look at names when it grows.
    boost::unordered_flat_map<std::uint64_t, Part*, HashOfHash> places_;
    std::deque<Owned> slots_;  // The CLOCK hand goes over them. A free one is null.
    std::vector<std::uint32_t> free_;
    std::size_t hand_ = 0;
    Core cores_ = kNone;
    // By slot: cores up to this number are forgotten.
    std::vector<Core> forgotten_ = std::vector<Core>(model::kSlots, kNone);
    Core last_forgotten_ = kNone;  // Their greatest. It spares most lookups a cache miss.
    Bytes asked_;
    base::Encoder packed_;
};

MemoryTier::MemoryTier(std::size_t bytes_max) : parts_(std::make_unique<Parts>(bytes_max)) {}
MemoryTier::~MemoryTier() = default;

const TierCounts& MemoryTier::counts() const {
    return parts_->counts;
}

std::optional<KeyState> MemoryTier::find(const KeyName& name, const Want& want) {
    Parts::Part* const core = parts_->find(parts_->name_of(name));
    const Want scan{.elements = {}, .amounts = want.amounts, .whole = want.whole};
    std::optional<KeyState> state;
    if (core != nullptr) {
        state.emplace().whole = false;
        core->add_to(*state);
        if (!is_in_core(scan, *state)) {
            state.reset();
        }
    }
    for (std::size_t i = 0; state && i < want.elements.size(); ++i) {
        const auto& [tag, element] = want.elements[i];
        Parts::Part* const part =
            parts_->find_element(element_prefix(name, crdt::value_tag(tag), element), core->core);
        if (part == nullptr) {
            state.reset();
            break;
        }
        part->add_to(*state);
    }
    ++(state ? parts_->counts.hits : parts_->counts.misses);
    return state;
}

std::optional<model::ValueView> MemoryTier::find_lone_value(model::SpaceId space,
                                                            model::SlotId slot, ByteView key,
                                                            model::VersionVector* clears) {
    Parts::Part* const core = parts_->find(parts_->name_of(space, slot, key));
    const auto value = core == nullptr ? std::nullopt : lone_value(core->cells(), clears);
    parts_->counts.hits += value ? 1 : 0;
    return value;
}

void MemoryTier::keep(const KeyName& name, const Want& want, const KeyState& loaded) {
    KeyState state;
    state.summary = loaded.summary;
    for (const Effect& cell : loaded.all()) {
        if (!crdt::has_element(cell.field.tag)) {
            state.put(cell);
        }
    }
    const Parts::Core core = parts_->put_core(key_prefix(name), state);
    for (const Want::Element& element : want.elements) {
        KeyState part;
        const Tag tag = crdt::value_tag(element.tag);
        for (const auto each : {std::optional(tag), crdt::amount_tag(tag)}) {
            for (const Effect& cell :
                 each ? loaded.group(*each, element.element) : KeyState::Group()) {
                part.put(cell);
            }
        }
        if (core != Parts::kNone) {
            parts_->put(element_prefix(name, tag, element.element), part, core);
        }
    }
}

std::optional<KeyState> MemoryTier::find_element(ByteView prefix) {
    Parts::Part* const part = parts_->find_element(prefix, parts_->core_of(prefix));
    ++(part != nullptr ? parts_->counts.hits : parts_->counts.misses);
    std::optional<KeyState> cells;
    if (part != nullptr) {
        part->add_to(cells.emplace());
    }
    return cells;
}

std::optional<Bytes> MemoryTier::find_lone_element(ByteView prefix) {
    Parts::Part* const part = parts_->find_element(prefix, parts_->core_of(prefix));
    const auto value = part == nullptr ? std::nullopt : lone_value(part->cells());
    parts_->counts.hits += value ? 1 : 0;
    return value ? std::optional(Bytes(value->bytes)) : std::nullopt;
}

void MemoryTier::keep_element(ByteView prefix, const KeyState& cells) {
    if (const Parts::Core core = parts_->core_of(prefix); core != Parts::kNone) {
        parts_->put(prefix, cells, core);
    }
}

void MemoryTier::apply(model::SpaceId space, const EncodedChange& change) {
    // While the core is not here, none of its elements counts.
    const ByteView key = parts_->name_of(space, change.slot, change.key);
    Parts::Part* core = parts_->find(key);
    const auto rewrite = [&, key_bytes = key.size()](const crdt::Field& field, const auto& how) {
        if (!crdt::has_element(field.tag)) {
            core = parts_->rewrite(core, how);
            return;
        }
        const ByteView name = parts_->name_of_element(key_bytes, field);
        if (Parts::Part* const part = parts_->find_element(name, core->core)) {
            parts_->rewrite(part, how);
        } else if (field.tag == Tag::kIndex) {  // A node has only one cell.
            parts_->put_new(name, core->core, how);
        }
    };
    if (change.summary) {
        core = parts_->rewrite(core, [&](ByteView cells, base::Encoder& out) {
            put_summary(cells, *change.summary, out);
            return true;
        });
    }
    for (RowReader rows(change.cells); core != nullptr && rows.has_more();) {
        const ByteView cell = rows.next_cell().value();
        rewrite(rows.name().field, [&](ByteView cells, base::Encoder& out) {
            return put_if_newer(cells, rows.name(), cell, out);
        });
    }
    for (RowReader rows(change.superseded); core != nullptr && rows.has_more();) {
        CHECK(rows.next_name());
        rewrite(rows.name().field,
                [&](ByteView cells, base::Encoder& out) { return drop(cells, rows.name(), out); });
    }
    parts_->make_room(0);
}

void MemoryTier::forget(model::SpaceId space, const EncodedChange& change) {
    parts_->forget(parts_->name_of(space, change.slot, change.key));
}

void MemoryTier::forget(model::SlotRange slots) {
    parts_->forget(slots);
}

}  // namespace distkv::storage
