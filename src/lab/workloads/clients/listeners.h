// Clients that receive pushes, and the writers that cause them. The checks are:
//
// - A subscriber hears a message at most once, and never hears a refused one.
// - A subscriber misses no message that was sent after it subscribed and was acknowledged before a
//   message that it has heard was sent. The earlier message comes first.
// - If all has healed, a subscriber that is still connected at the end has heard all messages.
// - If all has healed, every page in a tracking client's cache equals the stored one at the end. A
//   page is written only for a few seconds, so that no later write hides a missed invalidation.
#pragma once

#include <deque>
#include <optional>

#include "workloads/support/application.h"

namespace distkv::scenario {

class Listeners {
public:
    explicit Listeners(Applications& all) : all_(all) {}

    // Runs a writer and a subscriber on this machine. Every second machine also runs a cache.
    world::Task<void> use(world::World& world);
    void judge(bool all_healed);

private:
    struct Message {
        time::Duration sent{};
        Outcome outcome = Outcome::kUnknown;
        time::Duration answered{};
    };
    struct Subscription {
        time::Duration confirmed{};
        std::vector<std::size_t> heard;
        bool has_lasted = false;  // It was still connected at the end.
    };
    using Cache = std::map<std::string, std::string>;

    world::Task<void> write(world::World& world);
    world::Task<void> publish(world::World& world, RespClient& client);
    world::Task<void> subscribe(world::World& world);
    world::Task<void> keep_cache(world::World& world);
    world::Task<void> compare(world::World& world, RespClient& client, const Cache& cache);
    [[nodiscard]] std::string current_page(base::Rng& rng) const;
    void judge_subscription(const Subscription& subscription, bool all_healed);

    Applications& all_;
    std::deque<Message> messages_;  // The text of each is its number.
    std::deque<Subscription> subscriptions_;
    std::uint64_t versions_ = 0;
    std::size_t pages_compared_ = 0;
    std::vector<std::string> stale_;
};

}  // namespace distkv::scenario
