// Input lists come in any order, but placement works in the order of ids.
#pragma once

#include "base/prelude.h"

namespace distkv::placement {

// Returns pointers, so that sorting does not copy lists of replicas.
template <class Thing>
std::vector<const Thing*> by_id(const std::vector<Thing>& things) {
    std::vector<const Thing*> sorted;
    for (const Thing& thing : things) {
        sorted.push_back(&thing);
    }
    std::ranges::sort(sorted, {}, [](const Thing* thing) { return thing->id; });
    const auto twice = std::ranges::adjacent_find(
        sorted, [](const Thing* one, const Thing* other) { return one->id == other->id; });
    CHECK(twice == sorted.end(), "two things of one id");
    return sorted;
}

}  // namespace distkv::placement
