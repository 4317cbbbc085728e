// Buyers in the shop who check out again and again. A checkout is a transaction over three keys in
// three partitions, and buyers name the keys in different orders. Each buyer repeats its checkout
// with an idempotency key until it has a receipt. One receipt in eight gets lost on its way.
#pragma once

#include "play/client.h"

namespace distkv::play {

inline constexpr std::int64_t kFirstStock = 1'000'000;  // Set the key `stock` to this first.

class Checkouts {
public:
    Checkouts(Director& director, std::uint64_t buyers);

    Task<Result<void>> await_more(std::int64_t receipts);
    // Ends the checkouts, and checks the books. Returns the number of orders, with `earlier` ones.
    Task<Result<std::int64_t>> judge(std::int64_t earlier);

private:
    Task<void> buy(std::string region);

    Director& director_;
    std::int64_t receipts_ = 0;
    std::uint64_t repeats_ = 0;
    std::set<std::int64_t> numbers_;  // Of the orders whose receipts balance.
    std::string problem_;
    bool is_over_ = false;
    world::Scope buyers_{director_.world.scheduler()};
};

}  // namespace distkv::play
