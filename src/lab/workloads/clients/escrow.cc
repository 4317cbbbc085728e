// Clients in all regions of an active keyspace add to one escrow counter, and sell from it. No more
// is sold than was granted, and at the end each server shows the same rest.

#include "workloads/support/merged_keyspace.h"

namespace distkv::workloads {

namespace {

class Escrow final : public MergingApplication {
public:
    using MergingApplication::MergingApplication;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("seller", sell(world));
        for (std::uint64_t server = 0; server < bed_.layout.endpoints.size(); ++server) {
            tasks.spawn("rest", read_rest(world, server));
        }
    }

private:
    // Stock is scarce, so that regions compete for the last units.
    Task<void> sell(World& world) {
        RespClient client(world);
        for (; !has_ended(); co_await pause(world, 600ms)) {
            if (!co_await enter(client, world.rng().next())) {
                continue;
            }
            const bool grants = world.rng().below(6) == 0;
            const std::int64_t units = world.rng().between(1, grants ? 12 : 3);
            std::vector<Words> requests{
                {"BCOUNTER", grants ? "INCRBY" : "DECRBY", "stock", std::to_string(units)}};
            const std::int64_t change = grants ? units : -units;
            std::int64_t& widened = grants ? stock_max_ : stock_min_;
            widened += change;
            const auto reply = (co_await ask(client, requests)).back();
            if (reply) {
                (grants ? stock_min_ : stock_max_) += change;
                count("units sold from escrow", grants ? 0 : units);
            } else if (outcome_of(reply) != Outcome::kUnknown) {
                widened -= change;
            }
            if (stock_max_ < 0) {
                violate("an escrow counter has sold more than it had");
            }
        }
    }

    Task<void> read_rest(World& world, std::uint64_t server) {
        co_await world.sleep_for(bed_.time_until(run_.length - 5s));
        RespClient client(world);
        const std::vector<Words> requests{split("BCOUNTER GET stock")};
        if (co_await enter(client, server)) {
            if (const auto rest = (co_await ask(client, requests)).back()) {
                rests_.insert(integer_of(*rest));
            }
        }
    }

    void check_at_end(bool /*all_healed*/) override {
        if (rests_.empty() && stock_max_ == 0) {
            return;
        }
        const directory::State& state = *bed_.newest_directory();
        if (!state.find(state.keyspace_named(kMergedKeyspace).value())->rules().merges) {
            return;  // A primary keyspace refuses to read the counter.
        }
        if (rests_.size() != 1) {
            violate(fmt::format("servers show {} values of an escrow counter", rests_.size()));
        } else if (*rests_.begin() < stock_min_ || *rests_.begin() > stock_max_) {
            violate(fmt::format("an escrow counter has {}, not {} to {}", *rests_.begin(),
                                stock_min_, stock_max_));
        }
    }

    std::int64_t stock_min_ = 0;
    std::int64_t stock_max_ = 0;
    std::set<std::int64_t> rests_;
};

}  // namespace

std::unique_ptr<Workload> make_escrow(Testbed& bed) {
    return std::make_unique<Escrow>(bed);
}

}  // namespace distkv::workloads
