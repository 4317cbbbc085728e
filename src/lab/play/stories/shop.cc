#include "play/stories/shop.h"

#include "play/stories/stories.h"

namespace distkv::play {
namespace {

constexpr Duration kShopDay = 30s;

}  // namespace

Task<Result<void>> open_shop(Director& director) {
    CO_TRY(co_await director.create(kShop, {"home=" + director.virginia, "partitions=4"}));
    CO_TRY(co_await director.create(kCarts, {"mode=active"}));
    co_return co_await director.settle();
}

ShopDay::ShopDay(Director& director, const std::string& day, std::uint64_t times_the_load)
    : orders_{director, kShop, day + ":sold"},
      carts_{.director = director, .keyspace = kCarts, .prefix = day + ":cart", .is_active = true},
      buyers_(orders_, {.clients = times_the_load, .write_percent = 30}),
      browsers_(orders_,
                {.clients = times_the_load, .write_percent = 0, .level = "bounded", .age_max = 2s}),
      clerks_(orders_, {.clients = times_the_load, .write_percent = 0, .level = "strong"}),
      cart_fillers_(carts_, {.clients = times_the_load, .write_percent = 50}) {}

Task<Tally> ShopDay::close() {
    const std::array crowds{&buyers_, &browsers_, &clerks_, &cart_fillers_};
    std::ranges::for_each(crowds, &Crowd::stop);
    Tally all;
    for (Crowd* const crowd : crowds) {
        all.add(co_await crowd->leave());
    }
    co_return all;
}

Task<void> ShopDay::judge() const {
    co_await orders_.judge();
    co_await carts_.judge();
}

Task<Result<void>> play_shop(Director& director) {
    CO_TRY(co_await open_shop(director));
    director.act("Customers in all regions browse, fill carts and order");
    auto today = std::make_unique<ShopDay>(director, "day-1");
    // On `distkv dev` the user may cause any fault meanwhile. So only the answers are judged
    // there, day by day, which also bounds the history.
    const bool is_endless = director.stage.takes_real_time() && !director.stage.is_shared();
    for (std::uint64_t next = 2; is_endless && !director.has_failed(); ++next) {
        co_await director.world.sleep_for(kShopDay);
        const auto yesterday =
            std::exchange(today, std::make_unique<ShopDay>(director, fmt::format("day-{}", next)));
        director.note(to_string(co_await yesterday->close()));
        yesterday->judge_answers();
    }
    if (!director.has_failed()) {
        co_await director.world.sleep_for(kShopDay);
        const Tally tally = co_await today->close();
        director.check(tally.failed == 0, to_string(tally), tally.problem);
        co_await today->judge();
    }
    co_return Result<void>();
}

}  // namespace distkv::play
