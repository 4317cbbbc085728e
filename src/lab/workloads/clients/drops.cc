// An operator drops a keyspace while clients write to it, every server follows its feed, and an
// index follows it too. The operator prefers a moment at which a node is down, because the drop
// then stays unfinished until that node returns. Afterwards a new keyspace takes the same name.
//
//  - A server that knows of the drop opens no feed of that keyspace.
//  - The new keyspace has no key of the old one.
//  - If all nodes return, the drop ends.
#include "admin/api/views.h"
#include "service/feed.h"
#include "workloads/support/depositing.h"
#include "workloads/support/operating.h"

namespace distkv::workloads {

namespace {

constexpr const char* kDoomed = "doomed";

class Drops final : public Application {
public:
    using Application::Application;

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("dropper", operate(running));
        tasks.spawn("doomed_feed", follow(running));
    }

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("doomed_writer", write(world));
    }

    void check_settled(const node::Running& leader) override {
        if (first_ && is_dropped(leader) && leader.directory.state().find(*first_) != nullptr &&
            bed_.dead().empty()) {
            bed_.miss("a keyspace is still being dropped");
        }
    }

private:
    // No loss of writes can put a key into another keyspace.
    [[nodiscard]] bool is_excused() const override { return false; }

    [[nodiscard]] bool is_dropped(const node::Running& running) const {
        const directory::State& state = running.directory.state();
        const directory::Keyspace* const found = state.find(*first_);
        return found != nullptr ? found->state == directory::KeyspaceState::kDropping
                                : *first_ < state.cluster().next_keyspace;
    }

    Task<void> operate(node::Running& running) {
        World& world = running.world;
        for (; bed_.now() < run_.length * 3 / 5; co_await pause(world, 2s)) {
            if (running.directory.leads_in_term() == 0 || bed_.joined.size() < run_.nodes) {
                continue;
            }
            const auto id = running.directory.state().keyspace_named(kDoomed);
            first_ = first_ ? first_ : id;
            if (!id) {
                co_await create(running);
            } else if (id == first_ && has_index_ &&
                       (bed_.up.size() < run_.nodes || world.rng().below(12) == 0)) {
                const directory::DropKeyspace drop{*id};
                count("keyspaces dropped", co_await submit(running, drop, 3s) ? 1 : 0);
            }
        }
    }

    Task<void> create(node::Running& running) {
        auto command = plan_keyspace(bed_, running, kDoomed, 0);
        if (!command) {
            co_return;
        }
        command->policy.journal_ms = directory::kForEver;
        if (run_.active && running.world.rng().below(2) == 0) {
            command->policy.set_mode(directory::Active{});
        }
        has_successor_ = first_.has_value();
        co_await submit(running, *std::move(command), 3s);
    }

    Task<void> write(World& world) {
        const std::vector<Words> select{{"SELECT", kDoomed}};
        const admin::ViewDefinition index{"doomed_ranks", kDoomed, "*", {}, {}, "rank", false, 1};
        for (RespClient client(world); !bed_.is_quiet(); co_await pause(world, 2s)) {
            if (!co_await connect(client, world.rng().next(), select)) {
                continue;
            }
            const std::string key = fmt::format("doomed:{}", ++keys_);
            const std::vector<Words> request{{"HSET", key, "rank", "1"}};
            const Replies replies = co_await ask(client, request);
            if (replies.back() && !has_successor_) {
                keys_of_first_.insert(key);
            }
            if (replies.back() && !has_index_) {
                const NodeId node = any_server(bed_, world.rng());
                const auto said = co_await call_node(world, node, admin::kCreateView, index);
                has_index_ = has_index_ || said || said.error().detail.contains("already exists");
            }
        }
    }

    // It asks for the first keyspace by its id, as a consumer does that was there before the drop.
    Task<void> follow(node::Running& running) {
        for (; !bed_.is_quiet(); co_await pause(running.world, 3s)) {
            if (!first_) {
                continue;
            }
            const bool was_dropped = is_dropped(running);
            if (co_await read_snapshot(running, *first_) && was_dropped) {
                violate("a keyspace that has been dropped still has a feed");
            }
            count("feeds of dropped keyspaces tried", was_dropped ? 1 : 0);
            if (const auto id = running.directory.state().keyspace_named(kDoomed);
                id && id != first_) {
                co_await read_snapshot(running, *id);
            }
        }
    }

    // Returns whether the feed has opened.
    Task<bool> read_snapshot(node::Running& running, KeyspaceId id) {
        service::Feed feed(running.world, running.served, {.context = {.keyspace = id}});
        if (!co_await feed.open("snapshot")) {
            co_return false;
        }
        const auto items = co_await feed.next(service::kFeedCountUsual, {});
        if (items && id != first_) {
            for (const service::Feed::Item& item : *items) {
                if (keys_of_first_.contains(item.change.key)) {
                    violate(item.change.key + " was dropped, and is in the next keyspace");
                }
            }
            count("keyspaces read that have a dropped one's name");
        }
        co_return true;
    }

    std::optional<KeyspaceId> first_;
    bool has_index_ = false;
    bool has_successor_ = false;  // Or it may have.
    std::uint64_t keys_ = 0;
    std::set<std::string> keys_of_first_;
};

}  // namespace

std::unique_ptr<Workload> make_drops(Testbed& bed) {
    return std::make_unique<Drops>(bed);
}

}  // namespace distkv::workloads
