// Clocks jump under the load of a shop. A node that believed its clock would expire carts and
// leases early, and spread stamps from the future.

#include "admin/api/cluster.h"
#include "play/stories/shop.h"
#include "play/stories/stories.h"

namespace distkv::play {
namespace {

constexpr Duration kLifetime = 4min;  // Shorter than each jump.

// Succeeds if the cluster finds the clocks of that region off, and no others.
Task<Result<void>> are_clocks_off_in(Director& director, std::string region) {
    const auto cluster = CO_TRY(co_await director.admin.ask(admin::kClusterStatus, {}));
    co_return holds_if(std::ranges::all_of(cluster.nodes,
                                           [&](const admin::NodeInfo& node) {
                                               return node.clock_is_off == (node.region == region);
                                           }),
                       cluster.verdict);
}

// The key was given kLifetime just after `since`. Nodes may differ by the lease limit of 500 ms.
Task<void> check_lifetime(Director& director, Client& client, std::string key, Duration since,
                          std::string claim) {
    const Reply reply = co_await client.ask("PTTL " + key);
    const Duration left = 1ms * (reply ? reply->integer : 0);
    director.check(left >= kLifetime - (director.now() - since) - 1s && left <= kLifetime + 1s,
                   claim, reply ? fmt::format("PTTL answers {}", *reply) : reply.error().detail);
}

Task<Result<void>> jump(Director& director, std::string region, Duration by) {
    const std::string name = fmt::format("{}:{}", region, by / 1min);
    const std::string lifetime = std::to_string(kLifetime / 1ms);
    Client client(director, region, kShop);
    const Duration before = director.now();
    CO_TRY(co_await client.ask("SET before:" + name + " 1 PX " + lifetime));
    CO_TRY(co_await client.ask("LOCK lock:" + name + " " + lifetime));

    CO_TRY(co_await director.cause({Fault::Kind::kSkew, {region}, by}));
    const Duration during = director.now();
    CO_TRY(co_await client.ask("SET during:" + name + " 1 PX " + lifetime));
    director.check(co_await director.until([&] { return are_clocks_off_in(director, region); }),
                   "`distkv cluster status` names the clocks of " + region + ", and no others");
    co_await director.world.sleep_for(3s);
    co_await check_lifetime(director, client, "before:" + name, before,
                            "A key with four minutes to live keeps them");
    const wire::RespValue token = CO_TRY(co_await client.ask("LOCK lock:" + name + " " + lifetime));
    director.check(token.kind == wire::RespValue::Kind::kNull,
                   "A lock with a lease of four minutes gets no second holder");
    Client cart(director, region, kCarts);
    CO_TRY(co_await cart.ask("SET " + name + " 1"));
    director.check(co_await until_all_agree(director, kCarts, "GET " + name, Between{1}),
                   "The other regions merge what " + region + " writes meanwhile");

    CO_TRY(co_await director.heal());
    CO_TRY(co_await director.until([&] { return are_clocks_off_in(director, ""); }));
    co_await check_lifetime(director, client, "during:" + name, during,
                            "A key that was written by the wrong clock expires by the right one");
    co_return Result<void>();
}

Task<Result<void>> three_jumps(Director& director) {
    director.act("The home's clocks jump five minutes ahead");
    CO_TRY(co_await jump(director, director.virginia, 5min));
    director.act("The home's clocks jump an hour ahead");
    CO_TRY(co_await jump(director, director.virginia, 1h));
    director.act("Tokyo's clocks jump an hour back");
    CO_TRY(co_await jump(director, director.tokyo, -1h));
    co_return Result<void>();
}

}  // namespace

Task<Result<void>> play_clock_jump(Director& director) {
    CO_TRY(co_await open_shop(director));
    ShopDay day(director, "day");
    CO_TRY(co_await director.with_faults(three_jumps(director)));

    director.act("What did the customers see meanwhile?");
    const Tally tally = co_await day.close();
    director.check(tally.failed == 0, to_string(tally), tally.problem);
    co_await day.judge();
    co_return Result<void>();
}

}  // namespace distkv::play
