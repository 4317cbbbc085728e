// examples/inventory: buyers reserve, pay and commit. A warehouse delivers when the shelf is empty.
// A reservation lasts seconds and not minutes, so that some expire within a run.
//
// - Buyers never get more units than the warehouse has sent.
// - An audit counts all deliveries and sales that were confirmed, and only those that were sent.
#include "workloads/support/example.h"
#include "workloads/support/replayed.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr const char* kShelfItem = "tea";
constexpr std::int64_t kDeliveryUnits = 12;
constexpr std::uint64_t kShoppersPerMachine = 3;
constexpr std::chrono::seconds kUnitsAreHeld = 2s;

class Inventory final : public AuditedExample {
public:
    explicit Inventory(Testbed& bed) : AuditedExample(bed, "inventory") {}

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kShoppersPerMachine; ++i) {
            tasks.spawn("shopper", shop(world));
        }
        tasks.spawn("warehouse", deliver(world));
        tasks.spawn("stocktaker", keep_auditing(world));
    }

private:
    // The two differ by the requests whose outcome is unknown.
    struct Units {
        std::int64_t confirmed = 0;
        std::int64_t sent = 0;
    };

    static bool is_refusal(const RespValue& reply) { return reply.kind == RespValue::Kind::kError; }

    Task<void> shop(World& world) {
        Caller buyer{.world = world, .level = "strong"};
        for (;; co_await rest(world, 500ms)) {
            if (delivered_.confirmed > 0) {
                co_await buy(buyer, fmt::format("order-{}", ++ids_), world.rng().between(1, 3));
            }
        }
    }

    Task<void> buy(Caller& buyer, std::string order, std::int64_t units) {
        Words command = split(
            fmt::format("RESERVE {} {} {} EX {}", kShelfItem, order, units, kUnitsAreHeld.count()));
        if (is_refusal(co_await insist(buyer, command, "SOLDOUT EXPIRED"))) {
            count("orders that came too late");
            co_return;
        }
        co_await pause(buyer.world, kUnitsAreHeld * 3 / 2);  // The payment.
        const bool has_paid = buyer.world.rng().below(5) != 0;
        command = {"RESERVATION", has_paid ? "COMMIT" : "CANCEL", kShelfItem, order};
        if (!has_paid) {
            co_await insist(buyer, command);
            co_return;
        }
        sold_.sent += units;
        if (is_refusal(co_await insist(buyer, command, "EXPIRED"))) {
            sold_.sent -= units;
            co_return;
        }
        sold_.confirmed += units;
        count("orders checked");
        if (sold_.confirmed > delivered_.sent) {
            breaks(fmt::format("buyers got {} of {} units", sold_.confirmed, delivered_.sent));
        }
    }

    Task<void> deliver(World& world) {
        Caller warehouse{.world = world, .level = "strong"};
        const Words show{"RESERVATION", "SHOW", kShelfItem};
        for (;; co_await rest(world, 8s)) {
            const RespValue shelf = co_await insist(warehouse, show);
            if (member_of(shelf, "free").integer == 0) {
                const Words restock =
                    split(fmt::format("IDEMPOTENT {{{0}}}delivery-{1} RESERVATION STOCK {0} {2}",
                                      kShelfItem, ++ids_, kDeliveryUnits));
                delivered_.sent += kDeliveryUnits;
                co_await insist(warehouse, restock);
                delivered_.confirmed += kDeliveryUnits;
            }
        }
    }

    Task<void> audit(Caller& auditor) override {
        while (delivered_.confirmed == 0) {
            co_await pause(auditor.world, 1s);
        }
        const std::int64_t delivered_min = delivered_.confirmed;
        const std::int64_t sold_min = sold_.confirmed;
        const Words command{"RESERVATION", "AUDIT", kShelfItem};
        const RespValue books = co_await insist(auditor, command);
        const std::int64_t total = member_of(books, "total").integer;
        const std::int64_t sold = member_of(books, "sold").integer;
        if (total < delivered_min || total > delivered_.sent || sold < sold_min ||
            sold > sold_.sent || member_of(books, "ok").integer != 1) {
            breaks(fmt::format(
                "{} to {} units were delivered and {} to {} sold, but the books "
                "say {}",
                delivered_min, delivered_.sent, sold_min, sold_.sent, to_string(books)));
        }
        count("shelves audited");
    }

    Units delivered_;
    Units sold_;
    std::uint64_t ids_ = 0;  // Of orders and deliveries.
};

}  // namespace

std::unique_ptr<Workload> make_inventory(Testbed& bed) {
    return std::make_unique<Inventory>(bed);
}

}  // namespace distkv::workloads
