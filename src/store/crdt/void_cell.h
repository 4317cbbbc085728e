// A *void* cell is the last version of a dead one (empty_cell() in writer.h). It stays in the store
// until it is trimmed. Loads pass over it, or a cache would keep it for longer than the store.
#pragma once

#include "crdt/cell.h"

namespace distkv::crdt {

// No command writes a header that is a removal, an amount that never began, or a removal of itself.
[[nodiscard]] inline bool is_void(const Effect& effect) {
    const auto& [field, cell] = effect;
    if (cell.kind == Kind::kAmount) {
        return cell.began == Hlc{} && cell.amount == Amount{} && cell.absorbed.size() == 1;
    }
    return cell.kind == Kind::kGone && (field.tag == Tag::kHeader || cell.clears.covers(cell.dot));
}

}  // namespace distkv::crdt
