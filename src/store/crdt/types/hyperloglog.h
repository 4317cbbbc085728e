// Estimates the number of distinct elements (sketch.h). An origin's cell holds its own registers;
// readers take the maximum of each register over the living cells.
//
// An origin writes an element even if other origins have counted it already: otherwise a deletion
// that saw only their cells would remove it. It does not write an element that it has counted
// itself, so a concurrent deletion wins over adding that again.
#pragma once

#include "crdt/types/sketch.h"
#include "crdt/writer.h"

namespace distkv::crdt {

// To count several keys, join their sketches. Returns an empty one if there is no such key.
Result<Sketch> sketch_of(const KeyState& state, Hlc now);

// Reply: whether the estimate may have changed, or the key is new.
Result<Outcome<bool>> sketch_merge(const KeyState& state, const Sketch& other,
                                   const Writer& writer);

}  // namespace distkv::crdt
