#include "storage/engine.h"

namespace distkv::storage {

void Batch::add(const Change& change) {
    add(change.kind, [&](base::Encoder& into) { into.raw(change.key); }, change.value);
}

void Batch::add_folded(std::shared_ptr<const FoldedRows> rows) {
    folded_.push_back({size(), std::move(rows)});
    remove_range({}, {});
}

std::vector<Batch::Change> Batch::changes() const {
    CHECK(folded_.empty());
    std::vector<Change> changes;
    changes.reserve(sizes_.size());
    for_each(all_bytes(), [&changes](const Change& change) { changes.push_back(change); });
    return changes;
}

}  // namespace distkv::storage
