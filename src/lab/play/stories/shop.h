// A shop with customers in all regions. They browse items, fill carts and order. Orders need one
// order of writes, so they are in a keyspace with a home. Carts are in an active one.
#pragma once

#include "play/crowd.h"

namespace distkv::play {

inline constexpr const char* kShop = "scenario-shop";
inline constexpr const char* kCarts = "scenario-carts";

// Creates the two keyspaces, and waits for them.
Task<Result<void>> open_shop(Director& director);

// The customers of one day, who come at once. Each day has keys of its own.
class ShopDay {
public:
    ShopDay(Director& director, const std::string& day, std::uint64_t times_the_load = 1);

    Task<Tally> close();
    void judge_answers() const { orders_.judge_answers(); }
    Task<void> judge() const;  // See Counters.

private:
    Counters orders_;
    Counters carts_;
    Crowd buyers_;
    Crowd browsers_;
    Crowd clerks_;
    Crowd cart_fillers_;
};

}  // namespace distkv::play
