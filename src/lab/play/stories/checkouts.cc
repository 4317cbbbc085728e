#include "play/stories/checkouts.h"

#include "play/stories/shop.h"

namespace distkv::play {
namespace {

constexpr const char* kCheckout =
    "local by, now = {stock = -1, order = 1, payment = 30}, {} "
    "for _, key in ipairs(KEYS) do now[key] = redis.call('INCRBY', key, by[key]) end "
    "return {now.stock, now.order, now.payment}";

// Returns the number of orders, if stock and payments fit it.
std::optional<std::int64_t> orders_in(const wire::RespValue& books) {
    if (books.items.size() != 3) {
        return std::nullopt;
    }
    const std::int64_t orders = number_in(books.items[1]);
    return number_in(books.items[0]) == kFirstStock - orders &&
                   number_in(books.items[2]) == 30 * orders
               ? std::optional(orders)
               : std::nullopt;
}

}  // namespace

Checkouts::Checkouts(Director& director, std::uint64_t buyers) : director_(director) {
    for (std::uint64_t i = 0; i < buyers; ++i) {
        buyers_.spawn("buyer", buy(director.regions[i % director.regions.size()]));
    }
}

Task<void> Checkouts::buy(std::string region) {
    base::Rng& rng = director_.world.rng();
    Client client(director_, std::move(region), kShop);
    client.roams = true;
    while (!is_over_) {
        Words keys{"stock", "order", "payment"};
        std::ranges::rotate(keys, keys.begin() + rng.between(0, 2));
        // With the hash tag, the idempotency key is in the partition of the first key.
        Words words{"IDEMPOTENT", fmt::format("{{{}}}{:x}", keys.front(), rng.next()), "EVAL",
                    kCheckout, "3"};
        words.insert(words.end(), keys.begin(), keys.end());
        Reply receipt = (co_await client.ask_all({words})).front();
        for (; !receipt || rng.below(8) == 0; ++repeats_) {
            problem_ = receipt ? problem_ : receipt.error().detail;
            co_await director_.world.sleep_for(200ms);
            receipt = (co_await client.ask_all({words})).front();
        }
        ++receipts_;
        if (const auto orders = orders_in(*receipt)) {
            numbers_.insert(*orders);
        }
    }
}

Task<Result<void>> Checkouts::await_more(std::int64_t receipts) {
    return director_.until([this, wanted = receipts_ + receipts]() -> Task<Result<void>> {
        co_return holds_if(receipts_ >= wanted, "checkouts stand still: " + problem_);
    });
}

Task<Result<std::int64_t>> Checkouts::judge(std::int64_t earlier) {
    is_over_ = true;
    CO_TRY(co_await director_.until([this]() -> Task<Result<void>> {
        co_return holds_if(buyers_.size() == 0, "a checkout never ends: " + problem_);
    }));
    director_.check(std::ssize(numbers_) == receipts_,
                    fmt::format("All {} receipts balance, and no two have one number", receipts_),
                    fmt::format("only {} do", numbers_.size()));
    const std::int64_t all = earlier + receipts_;
    const auto fits = [all](const wire::RespValue& books) { return orders_in(books) == all; };
    director_.check(
        co_await until_all_agree(director_, kShop, "MGET stock order payment", fits),
        fmt::format("The books of every region have {} orders; buyers repeated {}", all, repeats_));
    co_return all;
}

}  // namespace distkv::play
