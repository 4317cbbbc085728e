#include "time/wall_doubt.h"

namespace distkv::time {

void WallDoubt::jumped(Duration by) {
    if (MUTANT(leap_is_believed)) {
        return;
    }
    if (by > unquestioned_ || held_back_ > Duration(0)) {
        held_back_ = std::max(Duration(0), held_back_ + by);
    }
}

}  // namespace distkv::time
