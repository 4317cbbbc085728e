// Prime Day: everything goes wrong in one day, while the ordinary customers keep shopping.

#include "admin/api/cluster.h"
#include "admin/api/orphans.h"
#include "admin/api/regions.h"
#include "admin/api/requests.h"
#include "play/stories/checkouts.h"
#include "play/stories/shop.h"
#include "play/stories/stories.h"

namespace distkv::play {
namespace {

constexpr const char* kViews = "scenario-views";

class PrimeDay {
public:
    explicit PrimeDay(Director& director) : director_(director) {}

    Task<Result<void>> play() {
        CO_TRY(co_await open_shop(director_));
        ShopDay ordinary(director_, "day");
        co_await ten_times_the_load();
        co_await one_hot_key();
        CO_TRY(co_await one_winner());
        CO_TRY(co_await lock_storm());
        CO_TRY(co_await director_.with_faults(a_leader_dies()));
        CO_TRY(co_await director_.with_faults(ten_seconds_of_lag()));
        CO_TRY(co_await director_.with_faults(the_home_dies()));
        director_.note("The ordinary customers: " + to_string(co_await ordinary.close()));
        co_await ordinary.judge();
        co_return Result<void>();
    }

private:
    Task<void> ten_times_the_load() {
        director_.act("Ten times the load");
        ShopDay rush(director_, "rush", 9);
        co_await director_.world.sleep_for(4s);
        const Tally tally = co_await rush.close();
        director_.check(tally.failed == 0, "The new customers: " + to_string(tally), tally.problem);
        co_await rush.judge();
    }

    Task<void> one_hot_key() {
        director_.act("One hot key: everybody wants the deal of the day");
        Counters deal{director_, kShop, "deal", 1};
        Crowd readers(deal, {.clients = 5, .write_percent = 0, .level = "eventual", .pause = 10ms});
        Crowd buyers(deal, {.clients = 5, .write_percent = 100});
        co_await director_.world.sleep_for(2s);
        const auto is_named = [&]() -> Task<Result<void>> {
            const auto hot = CO_TRY(co_await director_.admin.ask(admin::kListHot, {shop_}));
            co_return holds_if(!hot.keys.empty() && hot.keys.front().key == deal.key(0),
                               "it names no key, or another one");
        };
        director_.check(co_await director_.until(is_named), "`distkv hot` names " + deal.key(0));
        director_.note("Its readers: " + to_string(co_await readers.leave()));
        director_.note("Its buyers: " + to_string(co_await buyers.leave()));
        co_await deal.judge();
    }

    Task<Result<void>> one_winner() {
        constexpr std::uint64_t kBuyers = 1000;
        constexpr std::uint64_t kConnections = 100;  // A process may have only 1,024 files.
        director_.act("1,000 buyers want the last console");
        Client clerk(director_, director_.virginia, kShop);
        CO_TRY(co_await clerk.ask("RESERVATION STOCK console 1"));
        Words winners;
        std::uint64_t sold_out = 0;
        std::string problem;
        std::deque<Client> clients;
        const auto reserve = [&](std::uint64_t first) -> Task<void> {
            Client& client = clients[first];
            for (std::uint64_t buyer = first; buyer < kBuyers; buyer += kConnections) {
                const std::string id = fmt::format("buyer-{}", buyer);
                const Reply reply = co_await client.ask("RESERVE console " + id + " 1");
                winners.insert(winners.end(), reply ? 1 : 0, id);
                const bool is_sold_out = !reply && reply.error().detail.starts_with("SOLDOUT");
                sold_out += is_sold_out ? 1 : 0;
                problem = reply || is_sold_out ? problem : "; another: " + reply.error().detail;
            }
        };
        world::Scope buyers(director_.world.scheduler());
        // All TLS handshakes at once would wait for this one thread until their time is up.
        const auto greet = [](Client& client) -> Task<void> {
            static_cast<void>(co_await client.ask("PING"));
        };
        while (clients.size() < kConnections) {
            const std::string& region =
                director_.regions[clients.size() % director_.regions.size()];
            buyers.spawn("greet", greet(clients.emplace_back(director_, region, kShop)));
            if (clients.size() % 10 == 0) {
                co_await buyers.join();
            }
        }
        for (std::uint64_t first = 0; first < kConnections; ++first) {
            buyers.spawn("buyer", reserve(first));
        }
        co_await buyers.join();
        director_.check(winners.size() == 1 && sold_out == kBuyers - 1,
                        "One buyer wins, and 999 hear SOLDOUT",
                        fmt::format("{} win, and {} hear it{}", winners.size(), sold_out, problem));
        for (const std::string& winner : winners) {
            director_.check(co_await clerk.ask("RESERVATION COMMIT console " + winner),
                            winner + " gets the console");
        }
        co_return Result<void>();
    }

    Task<Result<void>> lock_storm() {
        director_.act("A lock storm: 30 buyers lock stock, order and payment, in any order");
        Client clerk(director_, director_.virginia, kShop);
        CO_TRY(co_await clerk.ask(fmt::format("SET stock {}", kFirstStock)));
        Checkouts storm(director_, 30);
        CO_TRY(co_await storm.await_more(30));
        orders_ = CO_TRY(co_await storm.judge(orders_));
        co_return Result<void>();
    }

    // Only the leader of the home answers a strong read, so the certificate names both.
    Task<Result<Certified>> find_leader(const char* keyspace, const char* key) {
        Client client(director_, director_.tokyo, keyspace);
        client.roams = true;
        Certified read;
        CO_TRY(co_await director_.until([&]() -> Task<Result<void>> {
            read = CO_TRY(co_await client.read("strong", key));
            co_return Result<void>();
        }));
        co_return read;
    }

    Task<Result<void>> a_leader_dies() {
        director_.act("The leader of the stock dies in the middle of checkouts");
        Checkouts checkouts(director_, 6);
        CO_TRY(co_await checkouts.await_more(3));
        const Certified old = CO_TRY(co_await find_leader(kShop, "stock"));
        const auto cluster = CO_TRY(co_await director_.admin.ask(admin::kClusterStatus, {}));
        const std::vector<Server>& servers = director_.stage.servers();
        const auto leader = std::ranges::find_if(servers, [&](const Server& server) {
            return std::ranges::any_of(cluster.nodes, [&](const admin::NodeInfo& node) {
                return node.resp == server.resp && to_string(node.node) == old.node;
            });
        });
        CO_TRY(holds_if(leader != servers.end(), "node " + old.node + " is not on this stage"));
        const Duration died = director_.now();
        CO_TRY(co_await director_.cause(
            {.kind = Fault::Kind::kCrash,
             .server = static_cast<std::size_t>(leader - servers.begin())}));
        if (servers.size() == director_.regions.size()) {
            director_.note("It is the only node of its region, so it starts again at once");
            CO_TRY(co_await director_.heal());
        }
        const Certified next = CO_TRY(co_await find_leader(kShop, "stock"));
        director_.note(fmt::format("Node {} in {} leads after {}", next.node, next.region,
                                   span_text(director_.now() - died)));
        CO_TRY(co_await checkouts.await_more(12));
        if (servers.size() > director_.regions.size()) {
            CO_TRY(co_await director_.heal());
        }
        orders_ = CO_TRY(co_await checkouts.judge(orders_));
        co_return co_await director_.settle();
    }

    Task<Result<void>> ten_seconds_of_lag() {
        const std::string home = CO_TRY(co_await find_leader(kShop, "price")).region;
        const std::string far = home == director_.tokyo ? director_.ireland : director_.tokyo;
        director_.act(far + " lags by ten seconds");
        Client clerk(director_, home, kShop);
        CO_TRY(co_await clerk.ask("SET price 100"));
        CO_TRY(co_await until_all_agree(director_, kShop, "GET price", Between{100}));
        director_.note("distkv region pause " + far + " --keyspace " + shop_);
        CO_TRY(co_await director_.admin.ask(admin::kPauseRegion, {far, shop_}));
        co_await director_.world.sleep_for(5s);
        CO_TRY(co_await clerk.ask("SET price 80"));
        co_await director_.world.sleep_for(5s);

        Client reader(director_, far, kShop);
        const auto told = [](const Certified& read) {
            return fmt::format("{} answers with the price {}, in {}", read.region, read.value,
                               span_text(read.took));
        };
        const Certified stale = CO_TRY(co_await reader.read("eventual", "price"));
        director_.note("The price has fallen to 80. An eventual read stays nearby: " + told(stale));
        const Certified bounded = CO_TRY(co_await reader.read("bounded 2s", "price"));
        director_.check(bounded.value == "80" && bounded.region == home,
                        "A read bounded by 2 s goes to the home: " + told(bounded));
        director_.note("distkv region resume " + far + " --keyspace " + shop_);
        CO_TRY(co_await director_.admin.ask(admin::kResumeRegion, {far, shop_}));
        const auto is_local = [&]() -> Task<Result<void>> {
            const Certified read = CO_TRY(co_await reader.read("bounded 2s", "price"));
            co_return holds_if(read.value == "80" && read.region == far, told(read));
        };
        director_.check(co_await director_.until(is_local), far + " answers such reads again");
        co_return Result<void>();
    }

    Task<void> count_views(const std::string& region, int views) {
        Client client(director_, region, kViews);
        for (int i = 0; i < views; ++i) {
            views_.count(co_await client.ask("INCR views", 5s));
        }
    }

    // The shop is semi-sync, and must lose nothing. Page views are async, and do lose some.
    Task<Result<void>> the_home_dies() {
        const std::string home = CO_TRY(co_await find_leader(kShop, "stock")).region;
        director_.act("The home region fails: first its links, then its power");
        CO_TRY(co_await director_.create(
            kViews, {"home=" + home, "acknowledge=async", "failover=always", "orphans=sum"}));
        CO_TRY(co_await director_.settle());
        Checkouts checkouts(director_, 6);
        co_await count_views(home, 10);
        CO_TRY(co_await until_all_agree(director_, kViews, "GET views", views_));
        const Duration failed = director_.now();
        CO_TRY(co_await director_.cause({Fault::Kind::kCut, {home}}));
        co_await count_views(home, 5);
        CO_TRY(co_await director_.cause({Fault::Kind::kKill, {home}}));
        const Certified shop = CO_TRY(co_await find_leader(kShop, "stock"));
        director_.check(shop.region != home,
                        fmt::format("{} is the shop's home after {}", shop.region,
                                    span_text(director_.now() - failed)));
        director_.check(co_await checkouts.await_more(12), "Checkouts go on without " + home);
        const Certified views = CO_TRY(co_await find_leader(kViews, "views"));
        director_.note(fmt::format("Page views are async: {} has {} of the {} acknowledged ones",
                                   views.region, views.value, views_.least));
        co_await count_views(views.region, 3);

        director_.act("Reconciliation: " + home + " returns");
        CO_TRY(co_await director_.heal());
        director_.check(co_await until_all_agree(director_, kViews, "GET views", views_),
                        fmt::format("Every region counts all {} page views", views_.least));
        const auto lost = CO_TRY(
            co_await director_.admin.ask(admin::kListOrphans, {director_.stage.name_of(kViews)}));
        director_.note(fmt::format("{} listed {} lost writes, and the rule `sum` added them", home,
                                   lost.orphans.size()));
        orders_ = CO_TRY(co_await checkouts.judge(orders_));
        co_return Result<void>();
    }

    Director& director_;
    std::string shop_ = director_.stage.name_of(kShop);
    std::int64_t orders_ = 0;
    Between views_;
};

}  // namespace

Task<Result<void>> play_prime_day(Director& director) {
    PrimeDay day(director);
    co_return co_await day.play();
}

}  // namespace distkv::play
