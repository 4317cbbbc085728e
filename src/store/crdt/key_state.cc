#include "crdt/key_state.h"

namespace distkv::crdt {

namespace {

int compare(const Effect& cell, Tag tag, ByteView element) {
    if (cell.field.tag != tag) {
        return cell.field.tag < tag ? -1 : 1;
    }
    return cell.field.element.compare(element);
}

}  // namespace

// If the element has no cells, the empty result is at the place where they would be.
KeyState::Group KeyState::find_group(Tag tag, ByteView element) const {
    constexpr std::size_t kFew = 4;  // Most keys are one or two cells.
    auto first = cells_.begin();
    if (cells_.size() > kFew) {
        first = std::ranges::partition_point(
            cells_, [&](const Effect& cell) { return compare(cell, tag, element) < 0; });
    }
    auto last = first;
    for (; last != cells_.end(); ++last) {
        const int order = compare(*last, tag, element);
        if (order > 0) {
            break;
        }
        first += order < 0 ? 1 : 0;
    }
    return {first, last};
}

KeyState::Group first_group(KeyState::Group cells) {
    std::size_t size = cells.empty() ? 0 : 1;
    while (size < cells.size() && cells[size].field.tag == cells[0].field.tag &&
           cells[size].field.element == cells[0].field.element) {
        ++size;
    }
    return cells.first(size);
}

void KeyState::for_each_group(Tag tag, const std::function<void(Group)>& each) const {
    for (Group left = all(tag); !left.empty();) {
        const Group group = first_group(left);
        each(group);
        left = left.subspan(group.size());
    }
}

void KeyState::put(Effect&& effect) {
    header_.reset();
    tags_ |= bit_of(effect.field.tag);
    const Group its = find_group(effect.field.tag, effect.field.element);
    auto at = cells_.begin() + (its.data() - cells_.data());
    for (const auto end = at + std::ssize(its); at != end && at->field.owner <= effect.field.owner;
         ++at) {
        if (at->field.owner == effect.field.owner) {
            at->cell = std::move(effect.cell);
            return;
        }
    }
    cells_.insert(at, std::move(effect));
}

Cell& KeyState::append(Tag tag, ByteView element, const model::Origin& owner) {
    header_.reset();
    tags_ |= bit_of(tag);
    auto& [field, cell] = cells_.emplace_back();
    field.tag = tag;
    field.element.append(element);
    field.owner = owner;
    CHECK(cells_.size() == 1 || cells_[cells_.size() - 2].field < field);
    return cell;
}

void KeyState::erase(const Field& field) {
    for (const Effect& each : group(field.tag, field.element)) {
        if (each.field.owner == field.owner) {
            header_.reset();
            cells_.erase(cells_.begin() + (&each - cells_.data()));
            return;
        }
    }
}

}  // namespace distkv::crdt
