#include "storage/trim.h"

#include <algorithm>
#include <utility>

#include "base/mutant.h"

namespace distkv::storage {

using crdt::Effect;
using crdt::KeyState;
using crdt::Tag;
using model::VersionVector;

namespace {

std::vector<RowName> present_versions(const KeyState& state, const crdt::Effects& effects) {
    std::vector<RowName> present;
    for (const Effect& effect : effects) {
        const crdt::Cell* const now = state.find(effect.field);
        if (now != nullptr && now->dot != effect.cell.dot) {
            present.push_back({effect.field, now->dot});
        }
    }
    return present;
}

void drop(KeyState& state, const std::vector<crdt::Field>& fields, KeyChange& change) {
    for (const crdt::Field& field : fields) {
        change.superseded.push_back({field, std::as_const(state).find(field)->dot});
        state.erase(field);
    }
}

// For a key that never had elements, so that all its cells are in `state`.
void drop_garbage(KeyState& state, const VersionVector& settled, KeyChange& change) {
    const crdt::Header header = crdt::header_of(state);
    std::vector<crdt::Field> going;
    for (KeyState::Group rest = state.all(); !rest.empty();) {
        const KeyState::Group group = crdt::first_group(rest);
        rest = rest.subspan(group.size());
        if (group.front().field.tag != Tag::kHeader) {
            std::ranges::move(crdt::garbage(group, header, settled), std::back_inserter(going));
        }
    }
    drop(state, going, change);
    const bool covers_any = std::ranges::any_of(state.all(), [&](const Effect& cell) {
        return cell.field.tag != Tag::kHeader && header.cleared.covers(cell.cell.dot);
    });
    if (!covers_any) {
        drop(state, crdt::header_garbage(state, settled), change);
    }
    // A removal that an active branch has derived is never settled, but it is trimmed anyway.
    const bool plain = std::ranges::all_of(state.all(), [](const Effect& each) {
        return each.field.tag == Tag::kRegister ||
               (each.cell.kind == crdt::Kind::kGone && each.cell.dot.origin == model::kLocalOrigin);
    });
    if (plain) {
        state.summary = {};
    }
}

bool is_one_value(const KeyState& state) {
    return state.all().size() == 1 && state.all().front().field.tag == Tag::kRegister &&
           state.all().front().cell.kind == crdt::Kind::kValue;
}

}  // namespace

KeyChange merge_and_trim(KeyState& state, const model::KeyName& name, crdt::Effects effects,
                         const VersionVector& settled) {
    const crdt::Summary before = state.summary;
    std::vector<RowName> present = present_versions(state, effects);
    KeyChange change = merge_into(state, name, std::move(effects));
    for (RowName& row : present) {
        const crdt::Cell& newest = *std::as_const(state).find(row.field);
        if (newest.dot != row.dot && !MUTANT(trim_keeps_what_was_replaced)) {
            change.superseded.push_back(std::move(row));
        }
    }
    const bool has_no_elements = state.summary.nothing_lives() && state.summary.written.empty();
    if (has_no_elements && !is_one_value(state)) {
        drop_garbage(state, settled, change);
        change.summary = state.summary == before ? std::nullopt : std::optional(state.summary);
    }
    return change;
}

}  // namespace distkv::storage
