// Each seed draws its own sizes and timeouts from a few interesting values.
#pragma once

#include <initializer_list>

#include "base/rng.h"

namespace distkv::scenario {

template <class T>
T any_of(base::Rng& rng, std::initializer_list<T> values) {
    return values.begin()[rng.below(values.size())];
}

}  // namespace distkv::scenario
