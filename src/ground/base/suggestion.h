// Suggests the name that was probably meant, for errors about an unknown name.
#pragma once

#include "base/prelude.h"

namespace distkv::base {

// The least number of letters to insert, delete or replace.
std::size_t edit_distance(std::string_view a, std::string_view b);

// Returns "did you mean 'cluster'?", or an empty string if no candidate is near.
std::string suggestion(std::string_view word, std::span<const std::string> candidates);

}  // namespace distkv::base
