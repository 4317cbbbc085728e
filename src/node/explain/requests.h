// Shows the requests that the recorder keeps: to their clients, to operators, and to a collector.
#pragma once

#include "node/assembly.h"
#include "node/explain/waterfall.h"

namespace distkv::node {

class Requests {
public:
    Requests(Running& running, double distance_share);
    Requests(const Requests&) = delete;
    Requests& operator=(const Requests&) = delete;

    // Tells the recorder of each new second, and exports what it has kept. It never returns.
    Task<void> run();

    http::HttpRoute route();  // GET /v1/requests
    void write_metrics(metrics::MetricsText& text) const;

private:
    [[nodiscard]] admin::Waterfall waterfall(const KeptRequest& request) const {
        return waterfall_of(request, running_.directory.state(), distance_share_);
    }
    Task<Result<admin::RequestList>> list(const admin::ListRequests& wanted);
    Task<void> export_unsent();
    Task<Result<void>> post(std::string body);

    Running& running_;
    Recorder& recorder_;
    double distance_share_;
    std::uint64_t exported_ = 0;
    std::uint64_t not_exported_ = 0;
    bool is_failing_ = false;  // The last export has failed, and the log says so.
};

}  // namespace distkv::node
