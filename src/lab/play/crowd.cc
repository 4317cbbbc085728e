#include "play/crowd.h"

namespace distkv::play {
namespace {

history::Promise promise_of(std::string_view level) {
    using enum history::Promise;
    return level == "strong" || level == "quorum"    ? kStrong
           : level == "session" || level == "causal" ? kSession
           : level == "bounded"                      ? kBounded
                                                     : kEventual;
}

}  // namespace

void Counters::judge_answers() const {
    if (!is_active) {
        const std::vector<std::string> broken = history::check_levels(visits);
        director.check(
            broken.empty(),
            fmt::format("{} {}:*: all {} requests kept the promise of their level", keyspace,
                        prefix, visits.size()),
            broken.empty() ? "" : fmt::format("{} did not; {}", broken.size(), broken.front()));
    }
}

Task<void> Counters::judge() const {
    judge_answers();
    std::vector<Between> counts(keys);
    for (const history::Visit& visit : visits) {
        counts[visit.key].least += visit.increments && visit.returned ? 1 : 0;
        counts[visit.key].most += visit.increments ? 1 : 0;
    }
    Result<void> agreed;
    std::int64_t acknowledged = 0;
    for (std::uint64_t i = 0; i < keys; ++i) {
        acknowledged += counts[i].least;
        if (agreed) {
            agreed = co_await until_all_agree(director, keyspace, "GET " + key(i), counts[i]);
            if (!agreed) {
                agreed.error().detail += fmt::format(", after {} acknowledged", counts[i].least);
            }
        }
    }
    director.check(agreed, fmt::format("{} {}:*: every region has all {} acknowledged writes, once",
                                       keyspace, prefix, acknowledged));
}

void Tally::add(const Tally& other) {
    answered += other.answered;
    failed += other.failed;
    longest_wait = std::max(longest_wait, other.longest_wait);
    problem = other.problem.empty() ? problem : other.problem;
}

std::string to_string(const Tally& tally) {
    return fmt::format("{} requests were answered and {} failed; the longest wait was {}",
                       tally.answered, tally.failed, span_text(tally.longest_wait));
}

Crowd::Crowd(Counters& counters, Habits habits) : counters_(counters), habits_(std::move(habits)) {
    for (const auto& region : habits_.regions.empty() ? director_.regions : habits_.regions) {
        for (std::uint64_t i = 0; i < habits_.clients; ++i) {
            clients_.spawn("client", visit(region));
        }
    }
}

Task<Tally> Crowd::leave() {
    stop();
    co_await clients_.join();
    co_return tally_;
}

Task<void> Crowd::visit(std::string region) {
    Client client(director_, std::move(region), counters_.keyspace);
    client.roams = true;
    std::optional<Duration> waits_since;
    while (!is_leaving_) {
        waits_since = waits_since.value_or(director_.now());
        const Reply reply = co_await ask_once(client);
        tally_.add({.answered = reply ? 1U : 0U,
                    .failed = reply ? 0U : 1U,
                    .longest_wait = director_.now() - *waits_since,
                    .problem = reply ? "" : reply.error().detail});
        if (reply) {
            waits_since.reset();
        }
        co_await director_.world.sleep_for(habits_.pause * director_.world.rng().between(50, 150) /
                                           100);
    }
}

Task<Reply> Crowd::ask_once(Client& client) {
    base::Rng& rng = director_.world.rng();
    history::Visit seen{.key = rng.below(counters_.keys),
                        .increments = rng.below(100) < habits_.write_percent,
                        .promise = promise_of(habits_.level),
                        .age_max = habits_.age_max.count(),
                        .called = director_.now().count()};
    seen.may_vanish = !seen.increments && seen.promise == history::Promise::kEventual;
    const std::string bound =
        habits_.level == "bounded" ? fmt::format(" {}ms", habits_.age_max / 1ms) : "";
    const std::string command =
        seen.increments ? "INCR " : "WITH " + habits_.level + bound + " GET ";
    Reply reply = co_await client.ask(command + counters_.key(seen.key));
    seen.session = client.session();
    if (reply) {
        seen.returned = director_.now().count();
        seen.count = static_cast<std::uint64_t>(number_in(*reply));
    }
    if (reply || (seen.increments && reply.error().code == Errc::kUnknown)) {
        counters_.visits.push_back(seen);
    }
    co_return reply;
}

}  // namespace distkv::play
