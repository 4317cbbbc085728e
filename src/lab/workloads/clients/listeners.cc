// Clients that receive pushes, and the writers that cause them. The checks are:
//
// - A subscriber hears a message at most once, and never hears a refused one.
// - A subscriber misses no message that was sent after it subscribed and was acknowledged before a
//   message that it has heard was sent. The earlier message comes first.
// - If all has healed, a subscriber that is still connected at the end has heard all messages.
// - If all has healed, every page in a tracking client's cache equals the stored one at the end. A
//   page is written only for a few seconds, so that no later write hides a missed invalidation.

#include "workloads/support/application.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr Duration kListenerPause = 1s;
constexpr Duration kPageWrittenFor = 3s;
constexpr std::uint64_t kPagesAtATime = 2;
constexpr Duration kPushesArrive = 3s;

class Listeners final : public Application {
public:
    using Application::Application;

    void start_on_client(world::Scope& tasks, World& world) override {
        if (has_listeners()) {
            tasks.spawn("listeners", use(world));
        }
    }

private:
    Task<void> use(World& world) {
        world::Scope tasks(world.scheduler());
        tasks.spawn("writer", write(world));
        tasks.spawn("subscriber", subscribe(world));
        if (world.node().value % 2 == 0) {  // A cache is costly: its node hears of every write.
            tasks.spawn("cache", keep_cache(world));
        }
        co_await tasks.join();
    }

    struct Message {
        Duration sent{};
        Outcome outcome = Outcome::kUnknown;
        Duration answered{};
    };
    struct Subscription {
        Duration confirmed{};
        std::vector<std::size_t> heard;
        bool has_lasted = false;  // It was still connected at the end.
    };
    using Cache = std::map<std::string, std::string>;

    [[nodiscard]] std::string current_page(base::Rng& rng) const {
        return fmt::format("page{}.{}", bed_.now() / kPageWrittenFor, rng.below(kPagesAtATime));
    }

    Task<void> write(World& world) {
        base::Rng& rng = world.rng();
        RespClient client(world);
        for (; !bed_.is_quiet(); co_await pause(world, kListenerPause)) {
            if (!client.is_connected()) {
                co_await connect(client, rng.next());
            } else if (rng.below(2) == 0) {
                co_await publish(world, client);
            } else {
                const Words words{"HSET", current_page(rng), "version",
                                  std::to_string(++versions_)};
                co_await ask(client, {words});
            }
        }
    }

    // Neither command has a key, so both go through the same partition and keep their order.
    Task<void> publish(World& world, RespClient& client) {
        Words words = world.rng().below(3) == 0
                          ? Words{"EVAL", "return redis.call('publish', 'news', ARGV[1])", "0"}
                          : Words{"PUBLISH", "news"};
        words.push_back(std::to_string(messages_.size()));
        Message& message = messages_.emplace_back(Message{.sent = bed_.now()});
        message.outcome = outcome_of((co_await ask(client, {words})).front());
        message.answered = bed_.now();
    }

    Task<void> subscribe(World& world) {
        for (; !bed_.is_quiet(); co_await pause(world, kListenerPause)) {
            RespClient client(world);
            const Words words =
                split(world.rng().below(2) == 0 ? "SUBSCRIBE news" : "PSUBSCRIBE n*");
            if (!co_await connect(client, world.rng().next(), {{"HELLO", "3"}, words})) {
                continue;
            }
            Subscription& mine = subscriptions_.emplace_back();
            mine.confirmed = bed_.now();
            client.on_push = [&mine](const RespValue& push) {
                mine.heard.push_back(std::stoull(push.items.back().text));
            };
            std::optional<Duration> ends;
            while (client.is_connected() && bed_.now() < ends.value_or(Duration::max())) {
                co_await client.listen(kListenerPause);
                if (!ends && is_settled()) {
                    ends = bed_.now() + kPushesArrive;
                }
            }
            mine.has_lasted = (co_await ask(client, {{"PING"}})).front().has_value();
        }
    }

    // Reads from the nearest replica, and reads a page again as soon as it is invalidated.
    Task<void> keep_cache(World& world) {
        RespClient client(world);
        Cache cache;
        std::set<std::string> wanted;
        client.on_push = [&](const RespValue& push) {
            if (push.items.at(1).kind == RespValue::Kind::kNull) {
                cache.clear();
            }
            for (const RespValue& key : push.items[1].items) {
                cache.erase(key.text);
                wanted.insert(key.text);
            }
        };
        while (!is_settled()) {
            if (!client.is_connected()) {
                cache.clear();
                co_await pause(world, kListenerPause);
                co_await connect(
                    client, world.rng().next(),
                    {{"HELLO", "3"}, {"CONSISTENCY", "eventual"}, {"CLIENT", "TRACKING", "ON"}});
            } else if (wanted.empty()) {
                co_await client.listen(kListenerPause / 2);
                if (const std::string page = current_page(world.rng()); !cache.contains(page)) {
                    wanted.insert(page);
                }
            } else {
                const std::string page = wanted.extract(wanted.begin()).value();
                const auto reply = (co_await ask(client, {{"HGET", page, "version"}})).front();
                if (reply) {
                    cache[page] = to_string(*reply);
                }
            }
        }
        co_await compare(world, client, cache);
    }

    Task<void> compare(World& world, RespClient& client, const Cache& cache) {
        std::vector<Words> requests{{"CONSISTENCY", "strong"}};
        for (const auto& [page, version] : cache) {
            requests.push_back({"HGET", page, "version"});
        }
        const Replies stored = co_await ask(client, requests);
        co_await world.sleep_for(kPushesArrive);
        if (!(co_await ask(client, {{"PING"}})).front()) {
            co_return;
        }
        for (std::size_t i = 1; i < requests.size(); ++i) {
            const auto cached = cache.find(requests[i][1]);
            if (stored[i] && cached != cache.end()) {
                ++pages_compared_;
                if (cached->second != to_string(*stored[i])) {
                    stale_.push_back(fmt::format("{} is cached as {}, but stored as {}",
                                                 cached->first, cached->second,
                                                 to_string(*stored[i])));
                }
            }
        }
    }

    void check_at_end(bool all_healed) override {
        for (const Subscription& subscription : subscriptions_) {
            check_subscription(subscription, all_healed);
        }
        if (all_healed) {
            count("cached keys checked", pages_compared_);
            for (const std::string& what : stale_) {
                violate(what);
            }
        }
    }

    void check_subscription(const Subscription& subscription, bool all_healed) {
        const auto complain = [&](std::size_t number, std::string_view what) {
            violate(fmt::format("subscription of {} ms: message {} {}",
                                subscription.confirmed / 1ms, number, what));
        };
        std::set<std::size_t> heard;
        const auto expect_all_before = [&](Duration moment) {
            for (std::size_t number = 0; number < messages_.size(); ++number) {
                const Message& message = messages_[number];
                if (message.outcome == Outcome::kAnswered &&
                    message.sent > subscription.confirmed && message.answered < moment &&
                    heard.insert(number).second) {
                    complain(number, "is missing or late");
                }
            }
        };
        for (const std::size_t number : subscription.heard) {
            if (number >= messages_.size() || messages_[number].outcome == Outcome::kRefused) {
                complain(number, "arrived, but was refused or never sent");
                continue;
            }
            expect_all_before(messages_[number].sent);
            if (!heard.insert(number).second) {
                complain(number, "arrived twice or late");
            }
        }
        if (all_healed && subscription.has_lasted) {
            expect_all_before(Duration::max());
        }
        count("messages checked", subscription.heard.size());
    }

    std::deque<Message> messages_;  // The text of each is its number.
    std::deque<Subscription> subscriptions_;
    std::uint64_t versions_ = 0;
    std::size_t pages_compared_ = 0;
    std::vector<std::string> stale_;
};

}  // namespace

std::unique_ptr<Workload> make_listeners(Testbed& bed) {
    return std::make_unique<Listeners>(bed);
}

}  // namespace distkv::workloads
