#include "storage/trim.h"

namespace distkv::storage {

using crdt::Effect;
using crdt::KeyState;
using crdt::Tag;
using model::VersionVector;

namespace {

void drop(KeyState& state, const std::vector<crdt::Field>& fields, std::vector<RowName>& dead) {
    for (const crdt::Field& field : fields) {
        dead.push_back({field, state.find(field)->dot});
        state.erase(field);
    }
}

// For a key that never had elements, so that all its cells are in `state`.
void drop_garbage(KeyState& state, const VersionVector& settled, std::vector<RowName>& dead) {
    const crdt::Header header = crdt::header_of(state);
    std::vector<crdt::Field> going;
    for (KeyState::Group rest = state.all(); !rest.empty();) {
        const KeyState::Group group = crdt::first_group(rest);
        rest = rest.subspan(group.size());
        if (group.front().field.tag != Tag::kHeader) {
            std::ranges::move(crdt::garbage(group, header, settled), std::back_inserter(going));
        }
    }
    drop(state, going, dead);
    const bool covers_any = std::ranges::any_of(state.all(), [&](const Effect& cell) {
        return cell.field.tag != Tag::kHeader && header.cleared.covers(cell.cell.dot);
    });
    if (!covers_any) {
        drop(state, crdt::header_garbage(state, settled), dead);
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

void merge_effects(KeyState& state, crdt::Effects& effects) {
    for (auto effect = effects.begin(); effect != effects.end();) {
        const bool changed = crdt::merge(state, *effect);
        const crdt::Cell& newest = *state.find(effect->field);
        const bool lost = newest.dot != effect->cell.dot;
        if (lost && crdt::is_shared(effect->field.tag)) {
            // The losing cell is still a version: it is stored below the newest in the history.
            effect = effects.insert(effect, *effect) + 1;
        }
        // Store the merged cell, not the incoming one: it keeps what earlier versions knew.
        if (lost) {
            effect->cell = newest;
        } else if (!newest.clears.empty() || !newest.absorbed.empty()) {
            effect->cell.clears = newest.clears;
            effect->cell.absorbed = newest.absorbed;
        }
        effect = changed ? effect + 1 : effects.erase(effect);
    }
}

std::vector<RowName> merge_and_trim(KeyState& state, crdt::Effects& effects,
                                    const VersionVector& settled) {
    std::vector<RowName> superseded;
    for (const auto& [field, cell] : effects) {
        const crdt::Cell* const now = state.find(field);
        if (now != nullptr && now->dot < cell.dot && !MUTANT(trim_keeps_what_was_replaced)) {
            superseded.reserve(effects.size());
            superseded.emplace_back(field, now->dot);
        }
    }
    merge_effects(state, effects);
    if (!is_one_value(state) && state.summary.nothing_lives() && state.summary.written.empty()) {
        drop_garbage(state, settled, superseded);
    }
    return superseded;
}

}  // namespace distkv::storage
