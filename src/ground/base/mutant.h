// Planted bugs. Each proves that some checker would notice: a test switches one on by name and
// shows the checker catching it. They exist only in the preset `planted`. Elsewhere MUTANT(name) is
// the constant false and leaves no trace in the program.
//
// To plant one: name it in mutant.cc, use it, and write the test that catches it.
#pragma once

#include <string_view>

namespace distkv::base {

#if DISTKV_MUTANTS

bool mutant_is_on(std::string_view marked_name);
inline bool any_mutant_is_on() {
    return !mutant_is_on("mutant:");
}

// For tests: switches one planted bug on for as long as this object lives.
class PlantedBug {
public:
    explicit PlantedBug(std::string_view name);
    ~PlantedBug();
    PlantedBug(const PlantedBug&) = delete;
    PlantedBug& operator=(const PlantedBug&) = delete;
};

#define MUTANT(name) (::distkv::base::mutant_is_on("mutant:" #name))

#else

inline bool any_mutant_is_on() {
    return false;
}

#define MUTANT(name) false

#endif

}  // namespace distkv::base
