// For visiting a variant exhaustively: name every alternative, also those that need nothing, and
// never take a bare `auto`. Then a new alternative does not compile until each visit handles it.
//
//     std::visit(Overloaded{[](const Set& set) { ... },
//                           [](const OneOf<Get, Look> auto&) {}}, action);
#pragma once

#include <concepts>

#include "base/prelude.h"

namespace distkv::base {

template <class... Handlers>
struct Overloaded : Handlers... {
    using Handlers::operator()...;
};

template <class T, class... Kinds>
concept OneOf = (std::same_as<T, Kinds> || ...);

}  // namespace distkv::base
