// Clients who get pushes, and those who cause them.
//
//   - A subscriber hears a message at most once, and never a refused one. Before it, the subscriber
//     has heard all that were published after its subscription and acknowledged before this one was
//     sent. If all has healed, a subscriber that is connected in the end has heard them all.
//   - If all has healed, every page that a tracking client caches in the end is the stored one.
//     A page is written only for a few seconds, so that no later write outdates a forgotten copy.
#pragma once

#include <deque>
#include <optional>

#include "scenario/applications.h"

namespace distkv::scenario {

class Listeners {
public:
    explicit Listeners(Applications& all) : all_(all) {}

    // One writer and one subscriber for each machine, and a cache for every second one.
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
        bool has_lasted = false;  // To the end.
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
