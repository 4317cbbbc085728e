#include "workloads/clients/listeners.h"

#include <algorithm>
#include <set>

#include "world/scope.h"

namespace distkv::scenario {

using wire::RespValue;
using world::Task;
using world::World;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kListenerPause = 1s;
constexpr time::Duration kPageWrittenFor = 3s;
constexpr std::uint64_t kPagesAtATime = 2;
constexpr time::Duration kPushesArrive = 3s;

}  // namespace

Task<void> Listeners::use(World& world) {
    world::Scope clients(world.scheduler());
    clients.spawn("writer", write(world));
    clients.spawn("subscriber", subscribe(world));
    if (world.node().value % 2 == 0) {  // A cache is costly: its node hears of every write.
        clients.spawn("cache", keep_cache(world));
    }
    co_await clients.join();
}

std::string Listeners::current_page(base::Rng& rng) const {
    return "page" + std::to_string(all_.now() / kPageWrittenFor) + "." +
           std::to_string(rng.below(kPagesAtATime));
}

Task<void> Listeners::write(World& world) {
    base::Rng& rng = world.rng();
    RespClient client(world);
    for (; !all_.is_quiet(); co_await pause(world, kListenerPause)) {
        if (!client.is_connected()) {
            co_await all_.connect(client, rng.next());
        } else if (rng.below(2) == 0) {
            co_await publish(world, client);
        } else {
            const Words words{"HSET", current_page(rng), "version", std::to_string(++versions_)};
            co_await all_.ask(client, {words});
        }
    }
}

// Neither command has a key, so both go through the same partition and keep their order.
Task<void> Listeners::publish(World& world, RespClient& client) {
    Words words = world.rng().below(3) == 0
                      ? Words{"EVAL", "return redis.call('publish', 'news', ARGV[1])", "0"}
                      : Words{"PUBLISH", "news"};
    words.push_back(std::to_string(messages_.size()));
    Message& message = messages_.emplace_back(Message{.sent = all_.now()});
    message.outcome = outcome_of((co_await all_.ask(client, {words})).front());
    message.answered = all_.now();
}

Task<void> Listeners::subscribe(World& world) {
    for (; !all_.is_quiet(); co_await pause(world, kListenerPause)) {
        RespClient client(world);
        const Words words = split(world.rng().below(2) == 0 ? "SUBSCRIBE news" : "PSUBSCRIBE n*");
        if (!co_await all_.connect(client, world.rng().next(), {{"HELLO", "3"}, words})) {
            continue;
        }
        Subscription& mine = subscriptions_.emplace_back();
        mine.confirmed = all_.now();
        client.on_push = [&mine](const RespValue& push) {
            mine.heard.push_back(std::stoull(push.items.back().text));
        };
        std::optional<time::Duration> ends;
        while (client.is_connected() && all_.now() < ends.value_or(time::Duration::max())) {
            co_await client.listen(kListenerPause);
            if (!ends && all_.is_settled()) {
                ends = all_.now() + kPushesArrive;
            }
        }
        mine.has_lasted = (co_await all_.ask(client, {{"PING"}})).front().has_value();
    }
}

// Reads from the nearest replica, and reads a page again as soon as it is invalidated.
Task<void> Listeners::keep_cache(World& world) {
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
    while (!all_.is_settled()) {
        if (!client.is_connected()) {
            cache.clear();
            co_await pause(world, kListenerPause);
            co_await all_.connect(
                client, world.rng().next(),
                {{"HELLO", "3"}, {"CONSISTENCY", "eventual"}, {"CLIENT", "TRACKING", "ON"}});
        } else if (wanted.empty()) {
            co_await client.listen(kListenerPause / 2);
            if (const std::string page = current_page(world.rng()); !cache.contains(page)) {
                wanted.insert(page);
            }
        } else {
            const std::string page = wanted.extract(wanted.begin()).value();
            const auto reply = (co_await all_.ask(client, {{"HGET", page, "version"}})).front();
            if (reply) {
                cache[page] = to_string(*reply);
            }
        }
    }
    co_await compare(world, client, cache);
}

Task<void> Listeners::compare(World& world, RespClient& client, const Cache& cache) {
    std::vector<Words> requests{{"CONSISTENCY", "strong"}};
    for (const auto& [page, version] : cache) {
        requests.push_back({"HGET", page, "version"});
    }
    const Replies stored = co_await all_.ask(client, requests);
    co_await world.sleep_for(kPushesArrive);
    if (!(co_await all_.ask(client, {{"PING"}})).front()) {
        co_return;
    }
    for (std::size_t i = 1; i < requests.size(); ++i) {
        const auto cached = cache.find(requests[i][1]);
        if (stored[i] && cached != cache.end()) {
            ++pages_compared_;
            if (cached->second != to_string(*stored[i])) {
                stale_.push_back(cached->first + " is cached as " + cached->second +
                                 ", and stored as " + to_string(*stored[i]));
            }
        }
    }
}

void Listeners::judge(bool all_healed) {
    for (const Subscription& subscription : subscriptions_) {
        judge_subscription(subscription, all_healed);
    }
    if (all_healed) {
        all_.count("cached keys judged", pages_compared_);
        for (const std::string& what : stale_) {
            all_.violate(what);
        }
    }
}

void Listeners::judge_subscription(const Subscription& subscription, bool all_healed) {
    const auto violate = [&](std::size_t number, const std::string& what) {
        all_.violate("the subscriber since " + std::to_string(subscription.confirmed / 1ms) +
                     " ms: message " + std::to_string(number) + what);
    };
    std::set<std::size_t> heard;
    const auto expect_all_before = [&](time::Duration moment) {
        for (std::size_t number = 0; number < messages_.size(); ++number) {
            const Message& message = messages_[number];
            if (message.outcome == Outcome::kAnswered && message.sent > subscription.confirmed &&
                message.answered < moment && heard.insert(number).second) {
                violate(number, " is missing or late");
            }
        }
    };
    for (const std::size_t number : subscription.heard) {
        if (number >= messages_.size() || messages_[number].outcome == Outcome::kRefused) {
            violate(number, " came, and was refused or never sent");
            continue;
        }
        expect_all_before(messages_[number].sent);
        if (!heard.insert(number).second) {
            violate(number, " came twice or late");
        }
    }
    if (all_healed && subscription.has_lasted) {
        expect_all_before(time::Duration::max());
    }
    all_.count("messages judged", subscription.heard.size());
}

}  // namespace distkv::scenario
