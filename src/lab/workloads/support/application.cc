#include "workloads/support/application.h"

namespace distkv::workloads {

namespace {

constexpr Duration kApplicationConnectTimeout = 1s;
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

Outcome outcome_of(const Result<wire::RespValue>& reply) {
    if (reply) {
        return Outcome::kAnswered;
    }
    if (reply.error().code == Errc::kUnknown) {
        return Outcome::kUnknown;
    }
    const std::string word = split(reply.error().detail).at(0);
    const bool is_refused = word == "TRYAGAIN" || word == "OOM" || word == "LOST" ||
                            word == "CONFLICT" || word == "ABORTED";
    return is_refused ? Outcome::kRefused : Outcome::kAnswered;
}

Task<void> pause(World& world, Duration longest) {
    co_await world.sleep_for(up_to(world.rng(), longest));
}

bool Application::is_a_wall_ahead() const {
    return std::ranges::any_of(bed_.joined, [this](NodeId node) {
        return bed_.planet.node(node).clock().error(bed_.planet.stage().now()) > 10s;
    });
}

Task<void> Application::until_settled(World& world) const {
    while (!is_settled()) {
        co_await world.sleep_for(100ms);
    }
}

Task<bool> Application::connect(RespClient& client, std::uint64_t server,
                                std::vector<Words> greeting) {
    const std::vector<std::string>& endpoints = bed_.layout.endpoints;
    if (!co_await client.connect(endpoints[server % endpoints.size()],
                                 kApplicationConnectTimeout)) {
        co_return false;
    }
    if (!greeting.empty() && !std::ranges::all_of(co_await ask(client, std::move(greeting)),
                                                  [](auto& reply) { return reply.has_value(); })) {
        client.hang_up();
    }
    co_return client.is_connected();
}

Task<Replies> Application::ask(RespClient& client, std::vector<Words> requests, Duration timeout) {
    Replies replies = co_await client.ask_all(std::move(requests), timeout);
    for (const auto& reply : replies) {
        if (!reply && reply.error().detail.contains("the stored data is corrupt")) {
            note(damage_, reply.error().detail);
        }
        if (!reply && reply.error().detail.contains("has been removed from its cluster")) {
            client.hang_up();
        }
    }
    co_return replies;
}

void Application::note(std::vector<std::string>& findings, std::string_view what) const {
    // A session that has seen the stamps of a wrong clock cannot write elsewhere (docs/limits.md).
    if ((bed_.facts.clocks_misled || !bed_.knew_the_time()) &&
        what.contains("the write needs a timestamp after")) {
        return;
    }
    if (findings.size() < kFindingsMax) {
        findings.push_back(fmt::format("at {} ms: {}", bed_.now() / 1ms, what));
    }
}

void Application::violate(std::string_view what) {
    note(violations_, what);
    if (!violations_.empty()) {
        first_violation_at_ = std::min(first_violation_at_, bed_.now());
    }
}

void Application::check() {
    bed_.violate(damage_);
    if (is_excused()) {
        if (first_violation_at_ < bed_.facts.first_loss_at) {
            bed_.violate(violations_.front());
        }
        return;
    }
    check_at_end(bed_.is_all_healed());
    bed_.violate(violations_);
    for (const auto& [name, count] : counts_) {
        bed_.counter(name) += count;
    }
}

}  // namespace distkv::workloads
