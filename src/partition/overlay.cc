#include "partition/overlay.h"

#include <algorithm>
#include <utility>

#include "base/mutant.h"

namespace distkv::partition {

const crdt::KeyState* Overlay::find(const base::Bytes& prefix) const {
    const auto found = parts_.find(prefix);
    return found == parts_.end() || MUTANT(partition_ignores_overlay) ? nullptr
                                                                      : &found->second.cells;
}

void Overlay::put(std::uint64_t index, base::Bytes prefix, crdt::KeyState cells) {
    const auto place = parts_.try_emplace(std::move(prefix)).first;
    place->second.cells = std::move(cells);
    ++place->second.puts;
    changes_.emplace_back(index, place);
}

void Overlay::put(std::uint64_t index, const model::ProposalId& id) {
    if (id.sequence == 0) {
        return;  // It has no name; others that have none are not its repetitions.
    }
    ids_[id] = index;
    requests_.emplace_back(index, id);
}

std::optional<std::uint64_t> Overlay::find(const model::ProposalId& id) const {
    const auto found = ids_.find(id);
    return found == ids_.end() ? std::nullopt : std::optional(found->second);
}

void Overlay::applied(std::uint64_t index) {
    for (; !changes_.empty() && changes_.front().first <= index; changes_.pop_front()) {
        if (const auto place = changes_.front().second; --place->second.puts == 0) {
            parts_.erase(place);
        }
    }
    for (; !requests_.empty() && requests_.front().first <= index; requests_.pop_front()) {
        ids_.erase(requests_.front().second);
    }
}

void Overlay::clear() {
    parts_.clear();
    changes_.clear();
    ids_.clear();
    requests_.clear();
}

}  // namespace distkv::partition
