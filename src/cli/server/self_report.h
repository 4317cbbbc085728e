// What a node says about itself for a bug report: its settings, its copy of the directory, and the
// end of its log. None of it has keys, values or secrets.
#pragma once

#include <mutex>

#include "base/log.h"
#include "http/route.h"
#include "node/assembly.h"
#include "node/settings/settings.h"

namespace distkv::cli {

// Keeps the last lines of a log, above the level debug. Any thread may use it.
class LogTail {
public:
    // Returns a sink that also passes each line on. It must not outlive this object.
    base::Log::Sink before(base::Log::Sink next);
    // Withholds the value of each field that is not known to be harmless.
    [[nodiscard]] std::vector<std::string> lines() const;

private:
    mutable std::mutex mutex_;
    std::deque<std::string> lines_;
};

// The arguments must outlive the route. `running` is null while the node starts.
http::HttpRoute self_report_route(const node::Settings& settings, const LogTail& log,
                                  node::Running* const& running);

}  // namespace distkv::cli
