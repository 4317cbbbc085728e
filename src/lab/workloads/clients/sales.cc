// Every few seconds one item is on sale. All buyers watch it, and then try to buy it at the same
// moment. Each purchase also writes a receipt in another partition. Exactly one buyer must win.
//
// Some customers only look. They keep the item locked, so the buyers behind them form a batch.
#include "workloads/support/transactions.h"

namespace distkv::workloads {

namespace {

constexpr Duration kSaleEvery = 4s;  // Buyers watch in the first half, and buy in the second.
constexpr std::uint64_t kCustomersPerMachine = 3;

class Sales final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kCustomersPerMachine; ++i) {
            tasks.spawn("customer", shop(world, i == 0));
        }
    }

private:
    struct Sale {
        std::uint64_t winners = 0;
        std::uint64_t losers = 0;
        std::uint64_t unanswered = 0;
    };

    Task<void> shop(World& world, bool only_looks) {
        RespClient client(world);
        while (!bed_.is_quiet()) {
            const std::int64_t sale = (bed_.now() / kSaleEvery) + 1;
            co_await world.sleep_for(bed_.time_until(sale * kSaleEvery));
            if (!bed_.is_quiet() && co_await stay_connected(world, client, "strong")) {
                co_await visit(world, client, sale, only_looks);
            }
        }
    }

    Task<void> visit(World& world, RespClient& client, std::int64_t number, bool only_looks) {
        const std::string item = key_on(0, fmt::format("item{}", number));
        const std::string receipt = key_on(1, fmt::format("receipt{}", number));
        // The item exists before it is watched: a WATCH of a missing key may fail needlessly.
        std::vector<Words> requests{Words{"SET", item, "free", "NX"}, Words{"WATCH", item},
                                    Words{"GET", item}};
        const Replies seen = co_await ask(client, std::move(requests));
        if (!seen[0] || !seen[1] || !seen[2] || seen[2]->text != "free") {
            client.hang_up();  // It may still watch.
            co_return;
        }
        co_await world.sleep_for(bed_.time_until((number * kSaleEvery) + (kSaleEvery / 2)));
        if (only_looks) {
            requests = in_multi({Words{"GET", receipt}});
            static_cast<void>(co_await ask_last(client, std::move(requests)));
            co_return;
        }
        Sale& sale = sales_[number];
        ++sale.unanswered;
        requests = in_multi({Words{"SET", item, "sold"}, Words{"INCR", receipt}});
        const auto reply = co_await ask_last(client, std::move(requests));
        sale.unanswered -= outcome_of(reply) == Outcome::kUnknown ? 0 : 1;
        if (reply && reply->items.empty()) {
            ++sale.losers;
        } else if (reply && (++sale.winners > 1 || reply->items.at(1).integer != 1)) {
            violate(item + " was sold twice");
        }
    }

    void check_at_end(bool /*all_healed*/) override {
        for (const auto& [number, sale] : sales_) {
            if (sale.losers > 0 && sale.winners + sale.unanswered == 0) {
                violate(fmt::format("sale {} has losers, but no winner", number));
            }
            count("sales checked", sale.losers > 0 ? 1 : 0);
        }
    }

    std::map<std::int64_t, Sale> sales_;
};

}  // namespace

std::unique_ptr<Workload> make_sales(Testbed& bed) {
    return std::make_unique<Sales>(bed);
}

}  // namespace distkv::workloads
