// What the collections (sets, maps, sorted sets) share: which elements a command may name, and
// which ones show.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "base/result.h"
#include "crdt/liveness.h"

namespace distkv::crdt {

// These fail with kInvalid, naming the limit, if there are too many elements or one is too large.
base::Result<void> check_elements(std::span<const base::Bytes> elements);
base::Result<void> check_count(std::size_t elements);
base::Result<void> check_element(base::ByteView element);
base::Result<void> check_value(base::ByteView value);

// Sorts and removes duplicates: a command that names an element twice means it once.
std::vector<base::ByteView> each_once(std::span<const base::Bytes> elements);

// The visible elements under the tag, ascending, also those only added to. Needs the whole key.
std::vector<base::Bytes> visible_elements(const KeyState& state, Tag tag);

}  // namespace distkv::crdt
