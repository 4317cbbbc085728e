// Buyers compete for a small stock, which is replaced every few seconds. They commit, cancel or
// abandon their reservations, often after these have expired, and repeat some of their commands.
//
// - The commits that buyers were told of never exceed the stock.
// - Every audit passes, and counts as sold all those commits, and only commits that buyers sent.
#include "workloads/support/transactions.h"

namespace distkv::workloads {

namespace {

constexpr Duration kStockLasts = 12s;
constexpr std::int64_t kStockUnits = 6;
constexpr std::uint64_t kBuyersPerMachine = 3;
constexpr const char* kMakesTheStockOnce =
    "return redis.call('reservation', 'show', KEYS[1]) or "
    "redis.call('reservation', 'stock', KEYS[1], ARGV[1])";

class Stocks final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kBuyersPerMachine; ++i) {
            tasks.spawn("buyer", buy(world));
        }
    }

private:
    struct Sold {
        bool exists = false;
        std::int64_t certainly = 0;
        std::int64_t at_most = 0;
    };

    Task<void> buy(World& world) {
        RespClient client(world);
        for (; !bed_.is_quiet(); co_await rest(world, 1s)) {
            const std::string stock = key_on(0, fmt::format("stock{}", bed_.now() / kStockLasts));
            if (!co_await stay_connected(world, client, "strong")) {
                continue;
            }
            if (!stocks_[stock].exists) {
                std::vector<Words> make{
                    Words{"EVAL", kMakesTheStockOnce, "1", stock, std::to_string(kStockUnits)}};
                const bool is_made = (co_await ask_last(client, std::move(make))).has_value();
                stocks_[stock].exists |= is_made;
            } else if (world.rng().below(5) == 0) {
                co_await audit(client, stock);
            } else {
                co_await order(world, client, stock);
            }
        }
    }

    // Sends the command once or twice, perhaps in a transaction with another partition. Returns
    // whether it has succeeded; any error but `allowed` is a violation.
    Task<bool> attempt(World& world, RespClient& client, Words command, std::string_view allowed) {
        std::vector<Words> requests(1 + world.rng().below(2), command);
        const bool is_wide = world.rng().below(3) == 0;
        if (is_wide) {
            requests = in_multi({Words{"INCR", key_on(1, "orders")}, command});
        }
        const auto reply = (co_await ask(client, std::move(requests))).back();
        if (outcome_of(reply) != Outcome::kAnswered) {
            co_return false;
        }
        const wire::RespValue* const said = !reply    ? nullptr
                                            : is_wide ? &reply->items.at(1)
                                                      : &*reply;
        if (said != nullptr && said->kind != wire::RespValue::Kind::kError) {
            co_return true;
        }
        const std::string& error = said != nullptr ? said->text : reply.error().detail;
        // A repeat may come after the end of a reservation.
        if (!error.starts_with(allowed) && !error.starts_with("EXPIRED")) {
            violate(fmt::format("{} {} answered {}", command[0], command[1], error));
        }
        count(error.starts_with("SOLDOUT") ? "reservations sold out" : "reservations expired");
        co_return false;
    }

    Task<void> order(World& world, RespClient& client, std::string stock) {
        const std::string id = std::to_string(++orders_);
        const std::int64_t units = world.rng().between(1, 3);
        Words command{"RESERVE", stock, id, std::to_string(units), "EX", "1"};
        if (!co_await attempt(world, client, command, "SOLDOUT")) {
            co_return;
        }
        co_await pause(world, 2s);
        const std::uint64_t choice = world.rng().below(5);
        if (choice == 0) {
            co_return;
        }
        const bool commits = choice > 1;
        Sold& sold = stocks_[stock];
        sold.at_most += commits ? units : 0;
        command = {"RESERVATION", commits ? "COMMIT" : "CANCEL", stock, id};
        if (co_await attempt(world, client, command, "EXPIRED") && commits) {
            count("reservations committed");
            sold.certainly += units;
            if (sold.certainly > kStockUnits) {
                violate(
                    fmt::format("{} is oversold: {} of {}", stock, sold.certainly, kStockUnits));
            }
        }
    }

    Task<void> audit(RespClient& client, std::string stock) {
        const std::int64_t at_least = stocks_[stock].certainly;
        std::vector<Words> requests{Words{"RESERVATION", "AUDIT", stock}};
        const auto reply = co_await ask_last(client, std::move(requests));
        if (!reply) {
            co_return;
        }
        std::map<std::string, std::int64_t> said;
        for (std::size_t i = 0; i + 1 < reply->items.size(); i += 2) {
            said[reply->items[i].text] = integer_of(reply->items[i + 1]);
        }
        if (said["ok"] != 1 || said["total"] != kStockUnits || said["sold"] < at_least ||
            said["sold"] > stocks_[stock].at_most) {
            violate(
                fmt::format("an audit fails after {} were sold: {}", at_least, to_string(*reply)));
        }
        count("stocks audited");
    }

    std::map<std::string, Sold> stocks_;
    std::uint64_t orders_ = 0;
};

}  // namespace

std::unique_ptr<Workload> make_stocks(Testbed& bed) {
    return std::make_unique<Stocks>(bed);
}

}  // namespace distkv::workloads
