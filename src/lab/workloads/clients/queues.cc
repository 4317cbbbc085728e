#include "workloads/clients/queues.h"

#include <algorithm>

#include "world/scope.h"

namespace distkv::scenario {

using wire::RespValue;
using world::Task;
using world::World;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kProducerPause = 3s;
constexpr time::Duration kConsumerPause = 400ms;
constexpr time::Duration kForEver = 24h;
constexpr std::uint64_t kJobsAtOnce = 3;

struct Kind {
    std::string_view put;
    std::string_view take;
    std::string_view short_timeout;
    std::string_view look;  // A script. It returns the jobs that wait, and those that are kept.
    bool keeps;
};

constexpr Kind kKinds[] = {
    {"RPUSH {jobs}list $", "BLPOP {jobs}none {jobs}list $", "0.5",
     "return {redis.call('lrange', '{jobs}list', 0, -1), {}}", false},
    {"ZADD {jobs}sorted 1 $", "BZPOPMIN {jobs}sorted $", "0.5",
     "return {redis.call('zrange', '{jobs}sorted', 0, -1), {}}", false},
    {"RPUSH {jobs}new $", "BLMOVE {jobs}new {jobs}done LEFT RIGHT $", "0.5",
     "return {redis.call('lrange', '{jobs}new', 0, -1), redis.call('lrange', '{jobs}done', 0, -1)}",
     true},
    {"XADD {jobs}stream * name $", "XREADGROUP GROUP g c COUNT 1 BLOCK $ STREAMS {jobs}stream >",
     "500",
     "local key = '{jobs}stream' "
     "redis.pcall('xgroup', 'create', key, 'g', 0, 'mkstream') "
     "local last = redis.call('xinfo', 'groups', key)[1][8] "
     "local kept = {} "
     "for i, each in ipairs(ARGV[1] and redis.call('xpending', key, 'g', '-', '+', 9999) or {}) do "
     "  kept[i] = redis.call('xrange', key, each[1], each[1]) "
     "end "
     "return {redis.call('xrange', key, '(' .. last, '+'), kept}",
     true}};

Words command_of(std::string_view pattern, std::string_view argument) {
    Words words = split(pattern);
    *std::ranges::find(words, "$") = argument;
    return words;
}

Words jobs_in(const RespValue& reply) {
    Words jobs;
    if (reply.text.starts_with("job")) {
        jobs.push_back(reply.text);
    }
    for (const RespValue& item : reply.items) {
        std::ranges::move(jobs_in(item), std::back_inserter(jobs));
    }
    return jobs;
}

}  // namespace

Queues::Queues(Applications& all) : all_(all), queues_(std::size(kKinds)) {}

Task<void> Queues::use(World& world) {
    world::Scope clients(world.scheduler());
    clients.spawn("producer", produce(world));
    for (std::size_t kind = 0; kind < queues_.size(); ++kind) {
        queues_[kind].blocked_since.erase(world.node());
        clients.spawn("consumer", consume(world, kind));
    }
    co_await clients.join();
}

Task<void> Queues::produce(World& world) {
    base::Rng& rng = world.rng();
    RespClient client(world);
    for (; !all_.is_quiet(); co_await pause(world, kProducerPause)) {
        if (client.is_connected() || co_await all_.connect(client, rng.next())) {
            const std::size_t kind = rng.below(queues_.size());
            const std::optional<Look> seen = co_await look(client, kind);
            if (seen && seen->waiting.empty() && !all_.is_quiet()) {
                co_await put(client, kind, 1 + rng.below(kJobsAtOnce));
            }
        }
    }
    co_await all_.until_settled(world);
    for (std::size_t kind = 0; kind < queues_.size(); ++kind) {
        if (client.is_connected() || co_await all_.connect(client, rng.next())) {
            if (std::optional<Look> seen = co_await look(client, kind)) {
                queues_[kind].at_the_end = std::move(seen);
            }
        }
    }
}

Task<std::optional<Queues::Look>> Queues::look(RespClient& client, std::size_t kind) {
    const time::Duration began = all_.now();
    Words words{"EVAL", std::string(kKinds[kind].look), "1", "{jobs}"};
    if (all_.is_settled()) {
        words.emplace_back("thoroughly");
    }
    const auto reply = (co_await all_.ask(client, {words})).front();
    if (reply) {
        co_return Look{began, jobs_in(reply->items.at(0)), jobs_in(reply->items.at(1))};
    }
    if (outcome_of(reply) == Outcome::kAnswered) {
        all_.violate("a queue cannot be read: " + reply.error().detail);
    }
    co_return std::nullopt;
}

Task<void> Queues::put(RespClient& client, std::size_t kind, std::uint64_t count) {
    std::map<std::string, Job>& jobs = queues_[kind].jobs;
    std::vector<Words> requests;
    std::vector<Job*> sent;
    while (sent.size() < count) {
        const std::string name = "job" + std::to_string(kind) + "." + std::to_string(jobs.size());
        sent.push_back(&jobs[name]);
        requests.push_back(command_of(kKinds[kind].put, name));
    }
    const Replies replies = co_await all_.ask(client, std::move(requests));
    for (std::size_t i = 0; i < count; ++i) {
        sent[i]->put = outcome_of(replies[i]);
        sent[i]->answered = all_.now();
    }
}

Task<void> Queues::consume(World& world, std::size_t kind) {
    Queue& queue = queues_[kind];
    RespClient client(world);
    for (;; co_await pause(world, kConsumerPause)) {
        if (!client.is_connected() && !co_await all_.connect(client, world.rng().next())) {
            continue;
        }
        const bool is_short = !all_.is_quiet() && world.rng().below(3) == 0;
        const Words take =
            command_of(kKinds[kind].take, is_short ? kKinds[kind].short_timeout : "0");
        ++queue.unanswered;
        queue.blocked_since[world.node()] = all_.now();
        const auto reply = (co_await all_.ask(client, {take}, kForEver)).front();
        queue.blocked_since.erase(world.node());
        queue.unanswered -= outcome_of(reply) == Outcome::kUnknown ? 0 : 1;
        if (reply) {
            for (const std::string& name : jobs_in(*reply)) {
                note_taken(queue, name);
            }
        } else if (outcome_of(reply) == Outcome::kAnswered &&
                   !reply.error().detail.starts_with("NOGROUP")) {
            all_.violate(take[0] + " answered " + reply.error().detail);
        }
    }
}

void Queues::note_taken(Queue& queue, const std::string& name) {
    const auto job = queue.jobs.find(name);
    if (job == queue.jobs.end()) {
        all_.violate(name + " was taken, and nobody has put it");
    } else if (std::exchange(job->second.taken, all_.now())) {
        all_.violate(name + " was taken twice");
    }
}

void Queues::judge(bool all_healed) {
    for (std::size_t kind = 0; kind < queues_.size(); ++kind) {
        const Queue& queue = queues_[kind];
        for (const auto& [name, job] : queue.jobs) {
            if (job.taken && job.put == Outcome::kRefused) {
                all_.violate(name + " was refused, and was taken");
            }
            all_.count("jobs judged", job.taken ? 1 : 0);
        }
        if (!queue.at_the_end) {
            continue;
        }
        all_.count("queues judged");
        judge_stored(queue);
        judge_missing(kind, all_healed);
        const Look& look = *queue.at_the_end;
        for (const auto& [machine, since] : queue.blocked_since) {
            if (all_healed && since < look.began && !look.waiting.empty()) {
                all_.violate(look.waiting.back() + " waits, and a client on machine " +
                             to_string(machine) + " is blocked since " +
                             std::to_string(since / 1ms) + " ms");
            }
        }
    }
}

void Queues::judge_stored(const Queue& queue) {
    const Look& look = *queue.at_the_end;
    std::set<std::string> stored;
    for (const Words* const names : {&look.waiting, &look.kept}) {
        for (const std::string& name : *names) {
            const auto job = queue.jobs.find(name);
            if (job == queue.jobs.end() || job->second.put == Outcome::kRefused) {
                all_.violate(name + " is stored, and was refused or never put");
            } else if (!stored.insert(name).second) {
                all_.violate(name + " is stored twice");
            } else if (names == &look.waiting &&
                       job->second.taken.value_or(kForEver) < look.began) {
                all_.violate(name + " was taken, and still waits");
            }
        }
    }
}

// If all has healed, a client that is blocked in the end has taken nothing.
void Queues::judge_missing(std::size_t kind, bool all_healed) {
    const Queue& queue = queues_[kind];
    const Look& look = *queue.at_the_end;
    const bool keeps = kKinds[kind].keeps;
    Words missing;
    for (const auto& [name, job] : queue.jobs) {
        const bool is_found =
            std::ranges::count(look.waiting, name) > 0 ||
            (keeps ? std::ranges::count(look.kept, name) > 0 : job.taken.has_value());
        if (job.put == Outcome::kAnswered && job.answered < look.began && !is_found) {
            missing.push_back(name);
        }
    }
    const std::size_t excused =
        keeps ? 0 : queue.unanswered - (all_healed ? queue.blocked_since.size() : 0);
    if (missing.size() > excused) {
        all_.violate(std::to_string(missing.size()) + " jobs are lost, such as " + missing[0] +
                     "; unknown outcomes explain " + std::to_string(excused));
    }
}

}  // namespace distkv::scenario
