// The built-in stories, one in each file. They expect three regions.
#pragma once

#include "play/director.h"

namespace distkv::play {

Task<Result<void>> play_clock_jump(Director& director);
Task<Result<void>> play_pacific_cut(Director& director);
Task<Result<void>> play_partition(Director& director);
Task<Result<void>> play_prime_day(Director& director);
Task<Result<void>> play_rollout(Director& director);
Task<Result<void>> play_shop(Director& director);
Task<Result<void>> play_split_brain(Director& director);

}  // namespace distkv::play
