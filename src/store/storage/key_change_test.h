// Makes changes as a workspace does, for the tests of what stores and applies them.
#pragma once

#include <utility>

#include "storage/trim.h"

namespace distkv::storage {

// The change supersedes versions only if `settled` is given.
inline KeyChange merge_into(crdt::KeyState& state, const model::KeyName& name,
                            crdt::Effects effects, const model::VersionVector* settled = nullptr) {
    const crdt::Summary before = state.summary;
    KeyChange change{.name = name, .effects = std::move(effects)};
    if (settled != nullptr) {
        change.superseded = merge_and_trim(state, change.effects, *settled);
    } else {
        merge_effects(state, change.effects);
    }
    change.summary = state.summary == before ? std::nullopt : std::optional(state.summary);
    return change;
}

}  // namespace distkv::storage
