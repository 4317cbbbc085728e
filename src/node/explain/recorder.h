// Chooses the requests whose steps are recorded, and keeps the latest of them (decision 54).
//
// Whether a request is slow is known only when it ends. So the node records all requests, up to a
// number of operations in each second, and keeps those that turn out to be slow.
#pragma once

#include "admin/api/requests.h"
#include "model/context.h"
#include "service/service.h"
#include "world/world.h"

namespace distkv::node {

struct Settings;

struct TraceOptions {
    std::uint64_t per_second = 0;  // 0: nothing is recorded unless a client asks.
    Duration slow = Duration::max();
    std::string otlp = {};  // The collector's endpoint; empty: none.
};
TraceOptions trace_options(const Settings& settings);

struct KeptRequest {
    service::TraceId id = {};
    admin::Kept why = admin::Kept::kAsked;
    NodeId node = {};
    Hlc began = {};  // By the wall clock of that node.
    model::Span span = {};
    model::Explanation how = {};
    std::optional<std::string> error = {};
    service::ClientCache cache = service::ClientCache::kNotKnown;
    std::optional<service::TraceParent> parent = {};  // Not encoded.

    bool operator==(const KeptRequest&) const = default;
};
std::string hex_of(const service::TraceId& id);
Bytes encode(const std::vector<KeptRequest>& requests);
Result<std::vector<KeptRequest>> decode_kept_requests(ByteView bytes);

class Recorder {
public:
    static constexpr std::size_t kKeptMax = 64;  // For each reason, so samples displace no others.
    static constexpr std::size_t kUnsentMax = 1024;

    explicit Recorder(World& world) : world_(world) {}

    void set_options(TraceOptions options) { options_ = std::move(options); }
    [[nodiscard]] const TraceOptions& options() const { return options_; }

    void begin_second() {
        credit_ = (options_.per_second + world_.reactor_count() - 1) / world_.reactor_count();
        diverts_get_ = wants_sample_ = credit_ > 0;
    }
    // Returns whether to record a request. The node's own requests, which have no client, never
    // are.
    bool takes(const model::Context& context, std::size_t ops) {
        const bool is_taken = credit_ >= ops && ops > 0 && !context.client.name.empty();
        credit_ -= is_taken ? ops : 0;
        return is_taken;
    }
    // A GET that is served from memory bypasses the recorder. So that such GETs can still be
    // sampled, this returns true once in each second, and that GET takes the normal path.
    bool diverts_get() { return wants_sample_ && std::exchange(diverts_get_, false); }

    // Keeps the request if it was slow, sampled or asked for. The kept copy lacks the texts of
    // errors, because they may name keys. If the client has asked for an explanation, the complete
    // request is also returned.
    std::optional<KeptRequest> finish(service::Recording recording);

    [[nodiscard]] std::vector<KeptRequest> find(const admin::ListRequests& wanted) const;
    // Removes and returns the oldest requests that have not been sent to the collector yet.
    std::vector<KeptRequest> take_unsent(std::size_t most);

    struct Counts {
        std::array<std::uint64_t, std::size(admin::kKeptNames)> kept = {};
        std::uint64_t unsent_dropped = 0;
    };
    [[nodiscard]] const Counts& counts() const { return counts_; }

private:
    void keep(KeptRequest request);

    World& world_;
    TraceOptions options_;
    std::uint64_t credit_ = 0;  // The operations that may still be recorded in this second.
    bool wants_sample_ = false;
    bool diverts_get_ = false;
    std::array<std::deque<KeptRequest>, std::size(admin::kKeptNames)> kept_;  // Oldest first.
    std::deque<KeptRequest> unsent_;
    Counts counts_;
};

// Puts the newest first, and drops those beyond the limit.
void keep_newest(std::vector<KeptRequest>& requests, std::uint64_t limit);

}  // namespace distkv::node
