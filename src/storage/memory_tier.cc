#include "storage/memory_tier.h"

#include <xxhash.h>

#include <algorithm>
#include <deque>
#include <map>
#include <ranges>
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

// The core of a key goes by the prefix of its name; an element by the prefix of the cells that were
// set, whichever of its cells is meant.
Bytes element_name(const KeyName& name, const crdt::Field& field) {
    return element_prefix(name, crdt::value_tag(field.tag), field.element);
}

struct HashOfHash {
    // The library looks for that name.
    // NOLINTNEXTLINE(readability-identifier-naming)
    using is_avalanching = void;
    std::size_t operator()(std::uint64_t hash) const { return hash; }
};

void put_newer(KeyState& state, const Effect& effect) {
    const crdt::Cell* const before = std::as_const(state).find(effect.field);
    // An older one lies beneath in the history.
    if (before == nullptr || before->dot <= effect.cell.dot) {
        state.put(effect);
    }
}

void drop(KeyState& state, const RowName& row) {
    const crdt::Cell* const newest = std::as_const(state).find(row.field);
    if (newest != nullptr && newest->dot == row.dot) {
        state.erase(row.field);
    }
}

}  // namespace

class MemoryTier::Parts {
public:
    // An element belongs to the core that was here when it came; with that core it goes. So to
    // forget a key is to forget its core.
    using Core = std::uint64_t;
    static constexpr Core kNone = 0;

    struct Part {
        Bytes bytes;  // The name, then the cells as pack() writes them. Of a free slot: none.
        std::uint32_t name_bytes = 0;
        bool asked_for = false;
        Core core = kNone;

        [[nodiscard]] ByteView name() const { return ByteView(bytes).substr(0, name_bytes); }
        [[nodiscard]] std::size_t cost() const { return kPartBytes + bytes.size(); }
        [[nodiscard]] ByteView cells() const { return ByteView(bytes).substr(name_bytes); }
        void add_to(KeyState& state) const { unpack(cells(), state); }
    };

    explicit Parts(std::size_t bytes_max) : bytes_max_(bytes_max) {}

    // Null: not here. Counts neither hit nor miss.
    Part* find(ByteView name) {
        const auto found = places_.find(hash_of(name));
        if (found == places_.end() || slots_[found->second].name() != name ||
            is_forgotten(slots_[found->second])) {
            return nullptr;
        }
        Part& part = slots_[found->second];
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

    // Says under which core elements may be kept; kNone: none was kept.
    Core put_core(ByteView name, const KeyState& state) {
        if (const Part* const there = find(name)) {
            return there->core;  // It is right.
        }
        return put(name, state, ++cores_) ? cores_ : kNone;
    }

    // In the place of what had that name, or, for once in a very long while, its hash.
    bool put(ByteView name, const KeyState& state, Core core) {
        Bytes bytes(name);
        pack(state, bytes);
        bytes.shrink_to_fit();
        Part part{std::move(bytes), static_cast<std::uint32_t>(name.size()), false, core};
        const std::uint64_t hash = hash_of(name);
        erase(hash);
        if (part.cost() > bytes_max_ / 8) {
            return false;
        }
        make_room(part.cost());
        std::uint32_t slot = 0;
        if (free_.empty()) {
            slot = static_cast<std::uint32_t>(slots_.size());
            slots_.emplace_back();
        } else {
            slot = free_.back();
            free_.pop_back();
        }
        places_.emplace(hash, slot);
        counts.bytes += part.cost();
        ++counts.parts;
        slots_[slot] = std::move(part);
        return true;
    }

    // Gives a part other cells, or drops it if they are too large. Call make_room() afterwards.
    void replace(Part& part, const KeyState& state) {
        counts.bytes -= part.cost();
        Bytes bytes(part.name());
        pack(state, bytes);
        bytes.shrink_to_fit();
        part.bytes = std::move(bytes);
        counts.bytes += part.cost();
        if (part.cost() > bytes_max_ / 8) {
            erase(hash_of(part.name()));
        }
    }

    void erase(ByteView name) {
        if (find(name) != nullptr) {
            erase(hash_of(name));
        }
    }

    // What is here of them takes its room until the hand comes by, or something else its place.
    void forget(model::SlotRange slots) {
        last_forgotten_ = cores_;
        std::fill(forgotten_.begin() + static_cast<std::ptrdiff_t>(slots.from.value),
                  forgotten_.begin() + static_cast<std::ptrdiff_t>(slots.until.value), cores_);
    }

    void make_room(std::size_t cost) {
        while (counts.parts > 0 && counts.bytes + cost > bytes_max_) {
            hand_ = hand_ + 1 < slots_.size() ? hand_ + 1 : 0;
            Part& part = slots_[hand_];
            if (!part.bytes.empty() &&
                (!std::exchange(part.asked_for, false) || is_forgotten(part))) {
                places_.erase(hash_of(part.name()));
                free(static_cast<std::uint32_t>(hand_));
                ++counts.evicted;
            }
        }
    }

    TierCounts counts;
    Bytes asked;  // The name that was last looked for without making one.

private:
    static std::uint64_t hash_of(ByteView name) { return XXH3_64bits(name.data(), name.size()); }

    void erase(std::uint64_t hash) {
        if (const auto found = places_.find(hash); found != places_.end()) {
            const std::uint32_t slot = found->second;
            places_.erase(found);
            free(slot);
        }
    }

    [[nodiscard]] bool is_forgotten(const Part& part) const {
        return part.core <= last_forgotten_ && part.core <= forgotten_[slot_of(part.name()).value];
    }

    void free(std::uint32_t slot) {
        counts.bytes -= slots_[slot].cost();
        --counts.parts;
        slots_[slot] = {};
        free_.push_back(slot);
    }

    std::size_t bytes_max_;
    // By the hash of the name: the map need not look at names when it grows.
    boost::unordered_flat_map<std::uint64_t, std::uint32_t, HashOfHash> places_;
    std::deque<Part> slots_;
    std::vector<std::uint32_t> free_;
    std::size_t hand_ = 0;
    Core cores_ = kNone;
    std::vector<Core> forgotten_ = std::vector<Core>(model::kSlots, kNone);  // Up to this one.
    Core last_forgotten_ = kNone;  // Their greatest. It spares most lookups a cache miss.
};

MemoryTier::MemoryTier(std::size_t bytes_max) : parts_(std::make_unique<Parts>(bytes_max)) {}
MemoryTier::~MemoryTier() = default;

const TierCounts& MemoryTier::counts() const {
    return parts_->counts;
}

std::optional<KeyState> MemoryTier::find(const KeyName& name, const Want& want) {
    const Parts::Part* const core = parts_->find(key_prefix(name));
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
        const Parts::Part* const part =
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

std::optional<crdt::Cell> MemoryTier::find_lone_value(model::SpaceId space, model::SlotId slot,
                                                      ByteView key) {
    parts_->asked.clear();
    put_key_prefix(space, slot, key, parts_->asked);
    const Parts::Part* const core = parts_->find(parts_->asked);
    std::optional<crdt::Cell> value = core == nullptr ? std::nullopt : lone_value(core->cells());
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
    const Parts::Part* const part = parts_->find_element(prefix, parts_->core_of(prefix));
    ++(part != nullptr ? parts_->counts.hits : parts_->counts.misses);
    std::optional<KeyState> cells;
    if (part != nullptr) {
        part->add_to(cells.emplace());
    }
    return cells;
}

std::optional<Bytes> MemoryTier::find_lone_element(ByteView prefix) {
    const Parts::Part* const part = parts_->find_element(prefix, parts_->core_of(prefix));
    std::optional<crdt::Cell> cell = part == nullptr ? std::nullopt : lone_value(part->cells());
    parts_->counts.hits += cell ? 1 : 0;
    return cell ? std::optional(std::move(cell->value)) : std::nullopt;
}

void MemoryTier::keep_element(ByteView prefix, const KeyState& cells) {
    if (const Parts::Core core = parts_->core_of(prefix); core != Parts::kNone) {
        parts_->put(prefix, cells, core);
    }
}

void MemoryTier::apply(const KeyChange& change) {
    Parts::Part* const part = parts_->find(key_prefix(change.name));
    if (part == nullptr) {
        return;  // So none of its elements counts.
    }
    const Parts::Core core = part->core;
    KeyState state;
    part->add_to(state);
    if (change.summary) {
        state.summary = *change.summary;
    }
    // Each element is unpacked once, though most have an effect and a row that it supersedes.
    std::map<ByteView, std::pair<Parts::Part*, KeyState>> elements;
    const auto cells_of = [&](const crdt::Field& field) -> KeyState* {
        if (!crdt::has_element(field.tag)) {
            return &state;
        }
        Parts::Part* const element = parts_->find_element(element_name(change.name, field), core);
        if (element == nullptr) {
            return nullptr;
        }
        const auto [place, is_first] = elements.try_emplace(element->name(), element, KeyState());
        if (is_first) {
            element->add_to(place->second.second);
        }
        return &place->second.second;
    };
    for (const Effect& effect : change.effects) {
        if (KeyState* const cells = cells_of(effect.field)) {
            put_newer(*cells, effect);
        }
    }
    for (const RowName& row : change.superseded) {
        if (KeyState* const cells = cells_of(row.field)) {
            drop(*cells, row);
        }
    }
    for (const auto& [element, cells] : std::views::values(elements)) {
        parts_->replace(*element, cells);
    }
    parts_->replace(*part, state);
    parts_->make_room(0);
}

void MemoryTier::forget(ByteView key_prefix) {
    parts_->erase(key_prefix);
}

void MemoryTier::forget(model::SlotRange slots) {
    parts_->forget(slots);
}

}  // namespace distkv::storage
