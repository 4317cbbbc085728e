// The built-in stories, one in each file. They expect us-east, eu-west and asia-pac.
#pragma once

#include "play/director.h"

namespace distkv::play {

inline constexpr const char* kVirginia = "us-east";
inline constexpr const char* kIreland = "eu-west";
inline constexpr const char* kTokyo = "asia-pac";

Task<Result<void>> play_clock_jump(Director& director);
Task<Result<void>> play_pacific_cut(Director& director);
Task<Result<void>> play_partition(Director& director);
Task<Result<void>> play_prime_day(Director& director);
Task<Result<void>> play_rollout(Director& director);
Task<Result<void>> play_shop(Director& director);
Task<Result<void>> play_split_brain(Director& director);

}  // namespace distkv::play
