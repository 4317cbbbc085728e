// Layers of an explanation that programs look for; the others are names for people.
#pragma once

#include <string_view>

namespace distkv::model {

// Where a read was answered from: the memory tier if it had everything, else the store.
inline constexpr std::string_view kMemoryLayer = "memory";
inline constexpr std::string_view kStoreLayer = "store";

}  // namespace distkv::model
