// What all connections of a node share.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "gateway/channels.h"
#include "gateway/cluster.h"
#include "gateway/counters.h"
#include "gateway/departure.h"
#include "gateway/libraries.h"
#include "gateway/script_cache.h"
#include "gateway/statistics.h"
#include "gateway/tracking.h"
#include "gateway/waiters.h"
#include "time/budget.h"
#include "wire/resp/resp_writer.h"
#include "world/world.h"

namespace distkv::gateway {

class RespSession;

// The RESP connections of a node, on both of its ports. Each adds and removes itself.
struct RespSessions {
    std::map<std::uint64_t, RespSession*> by_id;
    std::uint64_t last_id = 0;

    // Returns null if it has closed. The pointer is valid until the caller waits.
    [[nodiscard]] RespSession* find(std::uint64_t id) const {
        const auto found = by_id.find(id);
        return found == by_id.end() ? nullptr : found->second;
    }
};

struct ProcessFacts {
    std::int64_t id = 0;
    std::uint64_t resident_bytes = 0;
    time::Duration user_time{};
    time::Duration system_time{};
};
// Returns nullopt if there is no process to ask.
using AskProcess = std::function<std::optional<ProcessFacts>()>;

class Service {
public:
    Service(world::World& world, Cluster& cluster, time::Duration patience = time::kPatience)
        : world_(world),
          cluster_(cluster),
          patience_(patience),
          since_(world.mono_now()),
          departure_(world.scheduler()),
          interpreter_([&world] { return world.mono_now(); }),
          waiters_(world, cluster),
          channels_(world, cluster),
          tracking_(world, cluster, sessions_) {}

    [[nodiscard]] world::World& world() { return world_; }
    [[nodiscard]] Cluster& cluster() { return cluster_; }
    [[nodiscard]] Counters& counters() { return counters_; }  // For RESP.
    [[nodiscard]] HttpCounters& http_counters() { return http_counters_; }
    [[nodiscard]] Departure& departure() { return departure_; }
    [[nodiscard]] lua::Interpreter& interpreter() { return interpreter_; }  // It only checks code.
    [[nodiscard]] ScriptCache& scripts() { return scripts_; }
    // Follows this node's copy of the settings. The result is valid until the caller waits.
    [[nodiscard]] const Libraries& libraries() {
        libraries_.follow(cluster_.settings(), interpreter_);
        return libraries_;
    }
    [[nodiscard]] RespSessions& sessions() { return sessions_; }
    [[nodiscard]] Waiters& waiters() { return waiters_; }
    [[nodiscard]] Channels& channels() { return channels_; }
    [[nodiscard]] Tracking& tracking() { return tracking_; }
    [[nodiscard]] time::Duration up_for() { return world_.mono_now() - since_; }
    [[nodiscard]] Statistics& statistics() { return statistics_; }

    void set_process(AskProcess ask) { process_ = std::move(ask); }
    [[nodiscard]] std::optional<ProcessFacts> process() {
        return process_ ? process_() : std::nullopt;
    }

    void count_errors(const wire::RespWriter& out) {
        for (const base::Bytes& code : out.error_codes()) {
            ++counters_.errors;
            statistics_.count_error(code);
        }
    }

    // Returns the budget of a request that begins now.
    [[nodiscard]] time::Budget budget() {
        return time::Budget::starting(world_.mono_now(), patience_);
    }

private:
    world::World& world_;
    Cluster& cluster_;
    time::Duration patience_;
    time::MonoTime since_;
    Counters counters_;
    HttpCounters http_counters_;
    Departure departure_;
    lua::Interpreter interpreter_;
    ScriptCache scripts_;
    Libraries libraries_;
    RespSessions sessions_;
    Waiters waiters_;
    Channels channels_;
    Tracking tracking_;
    Statistics statistics_;
    AskProcess process_;
};

}  // namespace distkv::gateway
