// Clients append unique numbers to lists of several partitions, and read those lists: in
// transactions, and by plain commands. history/appends.h checks that all is strictly serializable.
//
// The clients move on to new lists now and then, so that reads stay short. At last they read all.
#include "history/appends.h"

#include "workloads/support/transactions.h"

namespace distkv::workloads {

using history::ListStep;
using wire::RespValue;

namespace {

constexpr Duration kAppenderPause = 500ms;
constexpr std::uint64_t kAppendersPerMachine = 3;
constexpr std::uint64_t kListsAtOnce = 5;
constexpr std::uint64_t kAppendsToThem = 400;  // Lists grow until owners run trials on them.
constexpr std::uint64_t kListStepsMax = 4;

Words command_for(const ListStep& step) {
    const std::string key = key_on(step.list, fmt::format("list{}", step.list));
    return step.appends != 0 ? Words{"RPUSH", key, std::to_string(step.appends)}
                             : Words{"LRANGE", key, "0", "-1"};
}

class Appends final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kAppendersPerMachine; ++i) {
            tasks.spawn("appender", append(world));
        }
        tasks.spawn("last reader", read_all(world));
    }

private:
    [[nodiscard]] std::uint64_t first_list() const {
        return numbers_ / kAppendsToThem * kListsAtOnce;
    }

    // Half of the turns begin on a beat that all clients share, so they meet at each other's locks.
    Task<void> await_turn(World& world) {
        const Duration until_beat = kAppenderPause - (bed_.now() % kAppenderPause);
        if (!is_healed() && world.rng().below(2) == 0) {
            co_await world.sleep_for(until_beat + up_to(world.rng(), 2ms));
        } else {
            co_await rest(world, kAppenderPause);
        }
    }

    Task<void> append(World& world) {
        base::Rng& rng = world.rng();
        RespClient client(world);
        for (; !bed_.is_quiet(); co_await await_turn(world)) {
            if (co_await stay_connected(world, client, "strong")) {
                std::vector<ListStep> steps(rng.below(2) == 0 ? 1
                                                              : 2 + rng.below(kListStepsMax - 1));
                for (ListStep& step : steps) {
                    step.list = first_list() + rng.below(kListsAtOnce);
                    step.appends = rng.below(2) == 0 ? ++numbers_ : 0;
                }
                co_await run(world, client, std::move(steps));
            }
        }
    }

    Task<void> read_all(World& world) {
        co_await until_settled(world);
        world::Scope reads(world.scheduler());
        for (std::uint64_t first = 0; first <= first_list(); first += kListsAtOnce) {
            reads.spawn("read", read_from(world, first));
        }
        co_await reads.join();
    }

    Task<void> read_from(World& world, std::uint64_t first) {
        std::vector<ListStep> steps;
        for (std::uint64_t list = first; list < first + kListsAtOnce; ++list) {
            steps.push_back({.list = list});
        }
        RespClient client(world);
        std::vector<std::uint64_t> servers;
        for (const auto& [node, running] : bed_.up) {
            if (node != bed_.layout.leaver) {
                servers.push_back(node.value - 1);
            }
        }
        if (servers.empty()) {
            co_return;
        }
        const std::uint64_t server = servers[world.rng().below(servers.size())];
        std::vector<Words> greeting{Words{"CONSISTENCY", "strong"}};
        std::string why = "no connection";
        if (co_await connect(client, server, std::move(greeting))) {
            why = co_await run(world, client, std::move(steps));
        }
        if (why.empty()) {
            read_at_the_end_.insert(first);
        } else {
            unread_ += fmt::format("; node {}: {}", server + 1, why);
        }
    }

    // Returns why it was not answered; empty if it was.
    Task<std::string> run(World& world, RespClient& client, std::vector<ListStep> steps) {
        std::vector<Words> requests;
        std::ranges::transform(steps, std::back_inserter(requests), command_for);
        const bool is_plain = steps.size() == 1;
        // After BEGIN, one that only reads may miss a write that a fast clock has stamped.
        const bool begins =
            !is_plain && world.rng().below(4) == 0 &&
            std::ranges::any_of(steps, [](const ListStep& step) { return step.appends != 0; });
        if (!is_plain && !begins) {
            requests = atomically(requests, world.rng());
        }
        const std::size_t place = history_.size();
        history_.push_back({.steps = std::move(steps), .called = bed_.now().count()});
        auto asking = begins ? begin_and_commit(client, "SERIALIZABLE", std::move(requests))
                             : ask_last(client, std::move(requests));
        const auto reply = co_await std::move(asking);
        history::ListTransaction& txn = history_[place];
        txn.is_refused = outcome_of(reply) == Outcome::kRefused;
        if (!reply) {
            co_return reply.error().detail;
        }
        txn.returned = bed_.now().count();
        for (std::size_t i = 0; i < txn.steps.size(); ++i) {
            const RespValue& answer = is_plain ? *reply : reply->items.at(i);
            txn.steps[i].length = static_cast<std::uint64_t>(answer.integer);
            for (const RespValue& item : answer.items) {
                txn.steps[i].seen.push_back(static_cast<std::uint64_t>(integer_of(item)));
            }
        }
        count(is_plain ? "list commands checked" : "list transactions checked");
        co_return "";
    }

    void check_at_end(bool all_healed) override {
        if (const auto wrong = history::check_appends(history_)) {
            violate("the lists are not serializable: " + *wrong);
        }
        if (all_healed && read_at_the_end_.size() * kListsAtOnce <= first_list()) {
            violate("some lists cannot be read in the end" + unread_);
        }
    }

    std::uint64_t numbers_ = 0;
    std::vector<history::ListTransaction> history_;
    std::set<std::uint64_t> read_at_the_end_;  // The first list of each such read.
    std::string unread_;                       // Why the others have failed.
};

}  // namespace

std::unique_ptr<Workload> make_appends(Testbed& bed) {
    return std::make_unique<Appends>(bed);
}

}  // namespace distkv::workloads
