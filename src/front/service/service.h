// What all connections of a reactor share, whatever protocol they speak.
#pragma once

#include "model/explanation.h"
#include "service/cluster.h"
#include "service/counters.h"
#include "service/logins.h"
#include "time/budget.h"
#include "wire/json.h"
#include "world/world.h"

namespace distkv::service {

// One request of a client with its steps, as a protocol hands it to Service::explain().

using TraceId = std::array<std::uint64_t, 2>;

// The caller's trace, of which the request is a part (W3C Trace Context).
struct TraceParent {
    TraceId trace = {};
    std::uint64_t span = 0;
    bool is_sampled = false;

    bool operator==(const TraceParent&) const = default;
};
// Returns nullopt for a malformed header: the standard has such a header ignored.
std::optional<TraceParent> parse_traceparent(ByteView header);

enum class ClientCache : std::uint8_t { kNotKnown, kNone, kTracked };

struct Recording {
    MonoTime began;
    bool is_asked_for = false;  // The client waits for the waterfall.
    model::Explanation how = {};
    std::optional<std::string> error = {};  // What the client was told. It may name a key.
    ClientCache cache = ClientCache::kNotKnown;
    std::optional<TraceParent> parent = {};
};

// A waterfall, for programs and for people. Both are empty unless the client has asked for it.
struct Told {
    wire::Json json;
    std::vector<std::string> lines;
};

struct ProcessFacts {
    std::int64_t id = 0;
    std::uint64_t resident_bytes = 0;
    std::uint64_t resident_bytes_peak = 0;
    std::uint64_t limit_bytes = 0;  // Its memory.limit.
    Duration user_time{};
    Duration system_time{};
    std::uint64_t virtual_bytes = 0;
    std::uint64_t open_files_max = 0;
    // Counts them. That may take a millisecond for each thousand.
    std::uint64_t (*open_files)() = [] { return std::uint64_t{0}; };
};
// Returns nullopt if there is no process to ask.
using AskProcess = std::function<std::optional<ProcessFacts>()>;

struct TraceQuery {
    KeyspaceId keyspace;
    Bytes key;
    std::optional<std::string> since = {};
    std::optional<std::uint64_t> limit = {};
};

// The hooks of node/explain/recorder.h. Without a whole node, as in tests, they do nothing.
struct Explainer {
    std::function<Told(Recording)> finish = [](const Recording&) { return Told(); };
    std::function<bool()> exports_traces = [] { return false; };
};

class Service {
public:
    Service(World& world, Cluster& cluster, Duration timeout = time::kDefaultTimeout)
        : world_(world), cluster_(cluster), timeout_(timeout), since_(world.mono_now()) {}

    [[nodiscard]] World& world() { return world_; }
    [[nodiscard]] Cluster& cluster() { return cluster_; }
    [[nodiscard]] Users& users() { return users_; }
    [[nodiscard]] Logins& logins() { return logins_; }
    [[nodiscard]] AuditLog& audit() { return audit_; }
    [[nodiscard]] Counters& counters() { return counters_; }  // For RESP.
    [[nodiscard]] HttpCounters& http_counters() { return http_counters_; }
    [[nodiscard]] Duration up_for() { return world_.mono_now() - since_; }

    void set_process(AskProcess ask) { process_ = std::move(ask); }
    [[nodiscard]] std::optional<ProcessFacts> process() {
        return process_ ? process_() : std::nullopt;
    }

    // Only a whole node traces keys (audit/routes.h). The caller has checked the rights.
    std::function<Task<Result<wire::Json>>(TraceQuery)> trace = trace_without_journal;

    // Waits some seconds at most until all nodes that are up have this node's settings.
    std::function<Task<void>(time::Budget)> await_other_nodes = await_no_nodes;

    // Adds what a user has changed to the cluster's events, in the background. Only a whole node
    // does. Monitors in all regions can read the text, so it must have no secret, key or value.
    std::function<void(std::string user, std::string text)> note_change = [](auto, auto) {};

    void set_explainer(Explainer explainer) { explainer_ = std::move(explainer); }
    [[nodiscard]] bool exports_traces() const { return explainer_.exports_traces(); }
    // Call this when the request has its answer.
    Told explain(Recording recording) { return explainer_.finish(std::move(recording)); }

    // Returns the counters for RESP of each reactor.
    Task<std::vector<Counters>> counters_of_node();

    void write_access_metrics(metrics::MetricsText& text);

    // The names by which HTTP clients without credentials may call this node, besides its addresses
    // and localhost. Until they are set, any name will do.
    void set_own_hosts(std::vector<std::string> names) { own_hosts_ = std::move(names); }
    [[nodiscard]] const auto& own_hosts() const { return own_hosts_; }

    // Returns the budget of a request that begins now.
    [[nodiscard]] time::Budget budget() {
        return time::Budget::starting(world_.mono_now(), timeout_);
    }

private:
    static Task<Result<wire::Json>> trace_without_journal(TraceQuery query);
    static Task<void> await_no_nodes(time::Budget /*budget*/) { co_return; }

    World& world_;
    Cluster& cluster_;
    Duration timeout_;
    MonoTime since_;
    Counters counters_;
    HttpCounters http_counters_;
    AskProcess process_;
    Explainer explainer_;
    std::optional<std::vector<std::string>> own_hosts_;
    AuditLog audit_{world_};
    Users users_{world_, cluster_};
    Logins logins_{world_, cluster_, users_, audit_};
    world::Counterparts<Counters> all_counters_{world_, counters_};
};

}  // namespace distkv::service
