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

// The core (every cell that belongs to no element, and the summary) always; more as named.
struct Want {
    struct Element {
        crdt::Tag tag;  // Of what was set; what was added comes with it.
        base::Bytes element;
    };
    std::vector<Element> elements;
    // Those of all elements: what deleting a key needs. Only maps and sorted sets have any, so it
    // costs nothing more where the summary counts neither.
    bool amounts = false;
    bool whole = false;
};

// Whether the key's core is all of what is wanted.
bool is_in_core(const Want& want, const crdt::KeyState& core);

// What merging these effects needs. (The whole key when they clear it: there may be more than they
// clear, and that is counted anew.)
Want wanted_to_merge(const crdt::Effects& effects);

// Either the state, or what must be brought into memory before asking again.
struct Load {
    std::optional<crdt::KeyState> state;
    Range missing;
};

// The newest state. `whole` of it says whether every cell is there.
base::Result<Load> load_key(Engine& engine, const model::KeyName& name, const Want& want);

// The newest cells of one element, what was added to it included, and nothing of the core.
base::Result<Load> load_element(Engine& engine, const model::KeyName& name, crdt::Tag tag,
                                base::ByteView element);

// As it was when exactly the vector had been seen. All of it, because only then can be told what
// showed: the summary knows the present. A string that was never more than that takes one lookup if
// its newest version is old enough, else two. Other keys take their cells from `cells_left`, and
// are refused (kInvalid) if that does not suffice.
base::Result<Load> load_key_as_of(Engine& engine, const model::KeyName& name,
                                  const model::VersionVector& as_of, std::size_t& cells_left);

}  // namespace distkv::storage
