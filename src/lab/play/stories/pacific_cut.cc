// The cable between Virginia and Tokyo is cut for two hours. In the first, Ireland relays. In the
// second, Tokyo is alone. The simulator plays every second of both, under a light load.
#include "play/stories/shop.h"
#include "play/stories/stories.h"

namespace distkv::play {
namespace {

constexpr Duration kRealHour = 20s;  // For a person who watches.

Task<Result<void>> by_the_detour(Director& director, Duration hour) {
    director.act("The Pacific cable is cut");
    CO_TRY(co_await director.cause({Fault::Kind::kCut, {director.virginia, director.tokyo}}));
    co_await director.world.sleep_for(hour);
    Client virginia(director, director.virginia, kShop);
    CO_TRY(co_await virginia.ask("SET price 90"));
    director.check(co_await until_all_agree(director, kShop, "GET price", Between{90}),
                   "Virginia's writes reach Tokyo by way of Ireland");
    Client tokyo(director, director.tokyo, kCarts);
    CO_TRY(co_await tokyo.ask("INCR wishes"));
    director.check(co_await until_all_agree(director, kCarts, "GET wishes", Between{1}),
                   "Tokyo's carts reach Virginia the same way");
    Client buyer(director, director.tokyo, kShop);
    director.check(co_await buyer.ask("SET order tea"), "Tokyo can still order at the home");
    co_return Result<void>();
}

Task<Result<void>> without_a_detour(Director& director, Duration hour) {
    director.act("The detour fails too");
    CO_TRY(co_await director.cause({Fault::Kind::kCut, {director.ireland, director.tokyo}}));
    Client virginia(director, director.virginia, kShop);
    CO_TRY(co_await virginia.ask("SET price 80"));
    co_await director.world.sleep_for(hour);
    Client tokyo(director, director.tokyo, kShop);
    const Certified old = CO_TRY(co_await tokyo.read("eventual", "price"));
    director.check(old.value == "90", "Tokyo browses its own copy, with the old price", old.value);
    const auto bounded = co_await tokyo.read("bounded 2s", "price", 3s);
    director.check(!bounded, "Tokyo does not pass that price off as recent");
    co_return Result<void>();
}

Task<Result<void>> cut_and_repair(Director& director, Duration hour) {
    CO_TRY(co_await by_the_detour(director, hour));
    CO_TRY(co_await without_a_detour(director, hour));

    director.act("The cable is repaired");
    const Duration repaired = director.now();
    CO_TRY(co_await director.heal());
    const auto caught_up = co_await until_all_agree(director, kShop, "GET price", Between{80});
    director.check(caught_up,
                   "Tokyo has the new price after " + span_text(director.now() - repaired));
    co_return Result<void>();
}

}  // namespace

Task<Result<void>> play_pacific_cut(Director& director) {
    CO_TRY(co_await open_shop(director));
    const Duration hour = director.stage.takes_real_time() ? kRealHour : 1h;
    if (hour != 1h && director.stage.has_faults()) {
        director.note("On this planet each hour lasts " + span_text(hour));
    }
    const Duration pause = hour / 100;
    Counters orders{director, kShop, "sold"};
    Counters carts{.director = director, .keyspace = kCarts, .prefix = "cart", .is_active = true};
    Crowd west(
        orders,
        {.regions = {director.virginia, director.ireland}, .write_percent = 50, .pause = pause});
    Crowd browsers(
        orders,
        {.regions = {director.tokyo}, .write_percent = 0, .level = "eventual", .pause = pause});
    Crowd cart_fillers(carts, {.write_percent = 50, .pause = pause});
    CO_TRY(co_await director.with_faults(cut_and_repair(director, hour)));
    for (const auto& [who, crowd] : {std::pair("Orders in Virginia and Ireland", &west),
                                     std::pair("Browsing in Tokyo", &browsers),
                                     std::pair("Carts in all regions", &cart_fillers)}) {
        const Tally tally = co_await crowd->leave();
        director.check(tally.failed == 0, fmt::format("{}: {}", who, tally), tally.problem);
    }
    co_await orders.judge();
    co_await carts.judge();
    co_return Result<void>();
}

}  // namespace distkv::play
