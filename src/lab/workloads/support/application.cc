#include "workloads/support/application.h"

#include <algorithm>
#include <ranges>

namespace distkv::scenario {

using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kApplicationConnects = 1s;
constexpr std::size_t kFindingsMax = 5;  // Later ones mostly follow from the first.

}  // namespace

Words split(std::string_view text, char separator) {
    Words words;
    for (const auto word : std::views::split(text, separator)) {
        if (!word.empty()) {
            words.emplace_back(word.begin(), word.end());
        }
    }
    return words;
}

Outcome outcome_of(const base::Result<wire::RespValue>& reply) {
    if (reply) {
        return Outcome::kAnswered;
    }
    if (reply.error().code == base::Errc::kUnknown) {
        return Outcome::kUnknown;
    }
    const std::string word = split(reply.error().detail).at(0);
    const bool is_refused = word == "TRYAGAIN" || word == "OOM" || word == "LOST";
    return is_refused ? Outcome::kRefused : Outcome::kAnswered;
}

Task<void> pause(world::World& world, time::Duration longest) {
    co_await world.sleep_for(time::Duration(world.rng().between(0, longest.count())));
}

Task<void> Applications::until_settled(world::World& world) const {
    while (!is_settled()) {
        co_await world.sleep_for(100ms);
    }
}

Task<bool> Applications::connect(RespClient& client, std::uint64_t server,
                                 std::vector<Words> greeting) {
    if (!co_await client.connect(options_.endpoints[server % options_.endpoints.size()],
                                 kApplicationConnects)) {
        co_return false;
    }
    if (!greeting.empty() && !std::ranges::all_of(co_await ask(client, std::move(greeting)),
                                                  [](auto& reply) { return reply.has_value(); })) {
        client.hang_up();
    }
    co_return client.is_connected();
}

Task<Replies> Applications::ask(RespClient& client, std::vector<Words> requests,
                                time::Duration patience) {
    Replies replies = co_await client.ask_all(std::move(requests), patience);
    for (const auto& reply : replies) {
        if (!reply && reply.error().detail.contains("what is stored cannot be read") &&
            damage_.size() < kFindingsMax) {
            damage_.push_back(dated(reply.error().detail));
        }
    }
    co_return replies;
}

void Applications::violate(const std::string& what) {
    if (violations_.size() < kFindingsMax) {
        violations_.push_back(dated(what));
    }
}

std::string Applications::dated(const std::string& what) const {
    return "at " + std::to_string(now() / 1ms) + " ms: " + what;
}

}  // namespace distkv::scenario
