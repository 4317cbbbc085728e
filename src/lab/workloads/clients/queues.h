// Producers put unique jobs into shared queues, and consumers block until they can take one. The
// checks are:
//
// - No job is invented or taken twice, and no refused job appears.
// - A queue that keeps its taken jobs (BLMOVE, XREADGROUP) loses no acknowledged job. In the other
//   queues, each take with an unknown outcome may lose one.
// - If all has healed, no consumer stays blocked on a queue with jobs. Producers fill only empty
//   queues, so that no later job hides a missed wake-up.
#pragma once

#include <optional>
#include <set>

#include "workloads/support/application.h"

namespace distkv::scenario {

class Queues {
public:
    explicit Queues(Applications& all);

    // Runs one producer on this machine, and one consumer for each queue.
    world::Task<void> use(world::World& world);
    void judge(bool all_healed);

private:
    struct Job {
        Outcome put = Outcome::kUnknown;
        time::Duration answered{};
        std::optional<time::Duration> taken;
    };
    struct Look {
        time::Duration began{};
        Words waiting;
        Words kept;
    };
    struct Queue {
        std::map<std::string, Job> jobs;
        std::size_t unanswered = 0;  // Takes, including those that are blocked now.
        std::map<base::NodeId, time::Duration> blocked_since;
        std::optional<Look> at_the_end;
    };

    world::Task<void> produce(world::World& world);
    world::Task<std::optional<Look>> look(RespClient& client, std::size_t kind);
    world::Task<void> put(RespClient& client, std::size_t kind, std::uint64_t count);
    world::Task<void> consume(world::World& world, std::size_t kind);
    void note_taken(Queue& queue, const std::string& name);
    void judge_stored(const Queue& queue);
    void judge_missing(std::size_t kind, bool all_healed);

    Applications& all_;
    std::vector<Queue> queues_;  // One of each kind.
};

}  // namespace distkv::scenario
