// Reads what a command needs of a key into a KeyState.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/result.h"
#include "crdt/cell.h"
#include "crdt/key_state.h"
#include "storage/engine.h"
#include "storage/version_key.h"

namespace distkv::storage {

// What to load besides the core (the summary, and every cell of no element), which always comes.
struct Want {
    struct Element {
        crdt::Tag tag;  // The tag of the value; its amounts are loaded with it.
        base::Bytes element;
    };
    std::vector<Element> elements;
    // Load the amounts of all elements, as deleting a key requires. Only maps and sorted sets have
    // any, so this costs nothing if the summary counts neither.
    bool amounts = false;
    bool whole = false;
};

// Whether the key's core holds everything that is wanted.
bool is_in_core(const Want& want, const crdt::KeyState& core);

// Either the state, or what must be brought into memory before asking again.
struct Load {
    std::optional<crdt::KeyState> state;
    Range missing;
};

// Loads the newest state. Its `whole` says whether every cell is there.
base::Result<Load> load_key(Engine& engine, const model::KeyName& name, const Want& want);

// Loads the newest cells of one element, including its amounts, and nothing of the core.
base::Result<Load> load_element(Engine& engine, const model::KeyName& name, crdt::Tag tag,
                                base::ByteView element);

// Loads the key as it was when exactly `as_of` had been seen. The stored summary describes only the
// present, so all cells are loaded and counted. If they are more than `cells_max`, only the core
// is: the state is not `whole` then, and its summary counts no elements.
base::Result<Load> load_key_as_of(Engine& engine, const model::KeyName& name,
                                  const model::VersionVector& as_of, std::size_t cells_max);
base::Result<Load> load_element_as_of(Engine& engine, const model::KeyName& name, crdt::Tag tag,
                                      base::ByteView element, const model::VersionVector& as_of);

}  // namespace distkv::storage
