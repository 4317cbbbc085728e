// Clients of the active keyspace send each request to several servers, under one idempotency key.
// The request raises a counter of its own, so the counter tells how often it has run.
//
//  - A request that was acknowledged has run.
//  - If it has run more than once, rows `ran-twice` name each run. Otherwise there is no such row.
#include "workloads/support/merged_keyspace.h"
#include "workloads/support/operating.h"
#include "workloads/support/replayed.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

class Repeats final : public MergingApplication {
public:
    using MergingApplication::MergingApplication;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("repeater", repeat(world));
        tasks.spawn("runs", read_runs(world));
    }

private:
    static std::string counter_of(std::size_t request) { return fmt::format("{{r{}}}", request); }

    Task<void> repeat(World& world) {
        RespClient client(world);
        for (; !has_ended(); co_await pause(world, 1500ms)) {
            const std::size_t number = is_acknowledged_.size();
            is_acknowledged_.push_back(false);
            const std::string counter = counter_of(number);
            const std::vector<Words> request{{"IDEMPOTENT", counter + "once", "INCR", counter}};
            for (auto left = world.rng().between(1, 4); left > 0 && !has_ended(); --left) {
                if (!co_await enter(client, world.rng().next())) {
                    continue;
                }
                if (const auto reply = (co_await ask(client, request)).back()) {
                    is_acknowledged_[number] = true;
                }
                co_await pause(world, 300ms);
            }
        }
    }

    // A row may be in the log of only one region, so all servers are asked.
    Task<void> read_runs(World& world) {
        co_await world.sleep_for(bed_.time_until(run_.length - 8s));
        world::Scope reading(world.scheduler());
        for (const NodeId node : serving_nodes(bed_)) {
            reading.spawn("read", read_runs_at(world, node));
        }
        co_await reading.join();
    }

    Task<void> read_runs_at(World& world, NodeId node) {
        RespClient client(world);
        if (!co_await enter(client, node.value - 1)) {
            co_return;
        }
        std::vector<Words> reads{{"CONFLICTS", "LIST"}};
        for (std::size_t i = 0; i < is_acknowledged_.size(); ++i) {
            reads.push_back({"GET", counter_of(i)});
        }
        const Replies replies = co_await ask(client, reads);
        for (std::size_t i = 1; i < replies.size() && replies[i]; ++i) {
            runs_[i - 1] = integer_of(*replies[i]);
        }
        for (auto page = replies[0]; page; page = (co_await ask(client, reads)).back()) {
            for (const RespValue& row : page->items.at(1).items) {
                if (member_of(row, "rule").text == "ran-twice" &&
                    rows_.insert(member_of(row, "id").text).second) {
                    named_[member_of(row, "key").text].insert(member_of(row, "loser_vector").text);
                    named_[member_of(row, "key").text].insert(member_of(row, "winner_vector").text);
                }
            }
            if (page->items[0].text == "0") {
                read_in_.insert(bed_.layout.regions.at(node));
                break;
            }
            reads = {{"CONFLICTS", "LIST", "FROM", page->items[0].text}};
        }
    }

    void check_at_end(bool /*all_healed*/) override {
        if (read_in_.size() < run_.regions.size()) {
            return;  // clients/merges.cc reports a region that does not serve.
        }
        for (const auto& [number, runs] : runs_) {
            const std::int64_t logged = std::ssize(named_[counter_of(number) + "once"]);
            if ((runs == 0 && is_acknowledged_[number]) || logged != (runs > 1 ? runs : 0)) {
                violate(fmt::format("the request {} has run {} times, and {} runs are logged",
                                    counter_of(number), runs, logged));
            }
            count("requests that ran in one region", runs == 1 ? 1 : 0);
            count("requests that ran twice", runs > 1 ? 1 : 0);
        }
    }

    std::vector<bool> is_acknowledged_;  // By the number of a request.
    std::map<std::size_t, std::int64_t> runs_;
    std::map<std::string, std::set<std::string>> named_;  // The runs, by idempotency key.
    std::set<std::string> rows_;  // Rows with one id are one conflict to an operator.
    std::set<std::string> read_in_;
};

}  // namespace

std::unique_ptr<Workload> make_repeats(Testbed& bed) {
    return std::make_unique<Repeats>(bed);
}

}  // namespace distkv::workloads
