// Producers put unique jobs into shared queues, and consumers block until they can take one. The
// checks are:
//
// - No job is invented or taken twice, and no refused job appears.
// - A queue that keeps its taken jobs (BLMOVE, XREADGROUP) loses no acknowledged job. In the other
//   queues, each take with an unknown outcome may lose one.
// - If all has healed, no consumer stays blocked on a queue with jobs. Producers fill only empty
//   queues, so that no later job hides a missed wake-up.

#include "workloads/support/application.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr Duration kProducerPause = 3s;
constexpr Duration kConsumerPause = 400ms;
constexpr Duration kForEver = 24h;
constexpr std::uint64_t kJobsAtOnce = 3;

struct QueueKind {
    std::string_view put;
    std::string_view take;
    std::string_view short_timeout;
    std::string_view look;  // A script. It returns the jobs that wait, and those that are kept.
    bool keeps;
};

constexpr QueueKind kKinds[] = {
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

class Queues final : public Application {
public:
    using Application::Application;

    void start_on_client(world::Scope& tasks, World& world) override {
        if (!has_listeners()) {
            tasks.spawn("queues", use(world));
        }
    }

private:
    // Runs one producer on this machine, and one consumer for each queue.
    Task<void> use(World& world) {
        world::Scope tasks(world.scheduler());
        tasks.spawn("producer", produce(world));
        for (std::size_t kind = 0; kind < queues_.size(); ++kind) {
            queues_[kind].blocked_since.erase(world.node());
            tasks.spawn("consumer", consume(world, kind));
        }
        co_await tasks.join();
    }

    struct Job {
        Outcome put = Outcome::kUnknown;
        Duration answered{};
        std::optional<Duration> taken;
    };
    struct Look {
        Duration began{};
        Words waiting;
        Words kept;
    };
    struct Queue {
        std::map<std::string, Job> jobs;
        std::size_t unanswered = 0;  // Takes, including those that are blocked now.
        std::map<NodeId, Duration> blocked_since;
        std::optional<Look> at_the_end;
    };

    Task<void> produce(World& world) {
        base::Rng& rng = world.rng();
        RespClient client(world);
        for (; !bed_.is_quiet(); co_await pause(world, kProducerPause)) {
            if (client.is_connected() || co_await connect(client, rng.next())) {
                const std::size_t kind = rng.below(queues_.size());
                const std::optional<Look> seen = co_await look(client, kind);
                if (seen && seen->waiting.empty() && !bed_.is_quiet()) {
                    co_await put(client, kind, 1 + rng.below(kJobsAtOnce));
                }
            }
        }
        co_await until_settled(world);
        for (std::size_t kind = 0; kind < queues_.size(); ++kind) {
            if (client.is_connected() || co_await connect(client, rng.next())) {
                if (std::optional<Look> seen = co_await look(client, kind)) {
                    queues_[kind].at_the_end = std::move(seen);
                }
            }
        }
    }

    Task<std::optional<Look>> look(RespClient& client, std::size_t kind) {
        const Duration began = bed_.now();
        Words words{"EVAL", std::string(kKinds[kind].look), "1", "{jobs}"};
        if (is_settled()) {
            words.emplace_back("thoroughly");
        }
        const auto reply = (co_await ask(client, {words})).front();
        if (reply) {
            co_return Look{began, jobs_in(reply->items.at(0)), jobs_in(reply->items.at(1))};
        }
        if (outcome_of(reply) == Outcome::kAnswered) {
            violate("a queue cannot be read: " + reply.error().detail);
        }
        co_return std::nullopt;
    }

    Task<void> put(RespClient& client, std::size_t kind, std::uint64_t count) {
        std::map<std::string, Job>& jobs = queues_[kind].jobs;
        std::vector<Words> requests;
        std::vector<Job*> sent;
        while (sent.size() < count) {
            const std::string name = fmt::format("job{}.{}", kind, jobs.size());
            sent.push_back(&jobs[name]);
            requests.push_back(command_of(kKinds[kind].put, name));
        }
        const Replies replies = co_await ask(client, std::move(requests));
        for (std::size_t i = 0; i < count; ++i) {
            sent[i]->put = outcome_of(replies[i]);
            sent[i]->answered = bed_.now();
        }
    }

    Task<void> consume(World& world, std::size_t kind) {
        Queue& queue = queues_[kind];
        RespClient client(world);
        for (;; co_await pause(world, kConsumerPause)) {
            if (!client.is_connected() && !co_await connect(client, world.rng().next())) {
                continue;
            }
            const bool is_short = !bed_.is_quiet() && world.rng().below(3) == 0;
            const Words take =
                command_of(kKinds[kind].take, is_short ? kKinds[kind].short_timeout : "0");
            ++queue.unanswered;
            queue.blocked_since[world.node()] = bed_.now();
            const auto reply = (co_await ask(client, {take}, kForEver)).front();
            queue.blocked_since.erase(world.node());
            queue.unanswered -= outcome_of(reply) == Outcome::kUnknown ? 0 : 1;
            if (reply) {
                for (const std::string& name : jobs_in(*reply)) {
                    note_taken(queue, name);
                }
            } else if (outcome_of(reply) == Outcome::kAnswered &&
                       !reply.error().detail.starts_with("NOGROUP")) {
                violate(take[0] + " answered " + reply.error().detail);
            }
        }
    }

    void note_taken(Queue& queue, const std::string& name) {
        const auto job = queue.jobs.find(name);
        if (job == queue.jobs.end()) {
            violate(name + " was taken, but was never put");
        } else if (std::exchange(job->second.taken, bed_.now())) {
            violate(name + " was taken twice");
        }
    }

    void check_at_end(bool all_healed) override {
        for (std::size_t kind = 0; kind < queues_.size(); ++kind) {
            const Queue& queue = queues_[kind];
            for (const auto& [name, job] : queue.jobs) {
                if (job.taken && job.put == Outcome::kRefused) {
                    violate(name + " was refused, but was taken");
                }
                count("jobs checked", job.taken ? 1 : 0);
            }
            if (!queue.at_the_end) {
                continue;
            }
            count("queues checked");
            check_stored(queue);
            check_missing(kind, all_healed);
            const Look& look = *queue.at_the_end;
            for (const auto& [machine, since] : queue.blocked_since) {
                if (all_healed && since < look.began && !look.waiting.empty()) {
                    violate(fmt::format(
                        "{} is queued, but a client on machine {} has been blocked since {} ms",
                        look.waiting.back(), machine, since / 1ms));
                }
            }
        }
    }

    void check_stored(const Queue& queue) {
        const Look& look = *queue.at_the_end;
        std::set<std::string> stored;
        for (const Words* const names : {&look.waiting, &look.kept}) {
            for (const std::string& name : *names) {
                const auto job = queue.jobs.find(name);
                if (job == queue.jobs.end() || job->second.put == Outcome::kRefused) {
                    violate(name + " is stored, but was refused or never put");
                } else if (!stored.insert(name).second) {
                    violate(name + " is stored twice");
                } else if (names == &look.waiting &&
                           job->second.taken.value_or(kForEver) < look.began) {
                    violate(name + " was taken, but is still queued");
                }
            }
        }
    }

    // If all has healed, a client that is blocked in the end has taken nothing.
    void check_missing(std::size_t kind, bool all_healed) {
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
        const std::size_t explained =
            keeps ? 0 : queue.unanswered - (all_healed ? queue.blocked_since.size() : 0);
        if (missing.size() > explained) {
            violate(fmt::format("{} jobs are lost, such as {}; unknown outcomes explain only {}",
                                missing.size(), missing[0], explained));
        }
    }

    std::array<Queue, std::size(kKinds)> queues_;  // One of each kind.
};

}  // namespace

std::unique_ptr<Workload> make_queues(Testbed& bed) {
    return std::make_unique<Queues>(bed);
}

}  // namespace distkv::workloads
