// Reads what a command needs of a key into a KeyState.
#pragma once

#include "crdt/cell.h"
#include "crdt/key_state.h"
#include "storage/engine.h"
#include "storage/version_key.h"

namespace distkv::storage {

// Either the state, or what must be brought into memory before asking again.
struct Load {
    std::optional<crdt::KeyState> state;
    Range missing;
};

// Loads the newest *core* of the key: its summary, and every cell that belongs to no element.
Result<Load> load_core(Engine& engine, const model::KeyName& name);

// Loads the newest cells of one element, including its amounts, and nothing of the core.
Result<Load> load_element(Engine& engine, const model::KeyName& name, crdt::Tag tag,
                          ByteView element);

// Loads the key as it was when exactly `as_of` had been seen. The stored summary describes only the
// present, so all cells are loaded and counted. If they are more than `cells_max`, only the core
// is: the state is not `whole` then, and its summary counts no elements.
Result<Load> load_key_as_of(Engine& engine, const model::KeyName& name,
                            const model::VersionVector& as_of, std::size_t cells_max);
Result<Load> load_element_as_of(Engine& engine, const model::KeyName& name, crdt::Tag tag,
                                ByteView element, const model::VersionVector& as_of);

}  // namespace distkv::storage
