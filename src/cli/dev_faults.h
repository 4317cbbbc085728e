// Faults that users inject into a running `distkv dev`: cut or slow links between regions, wrong
// clocks, and dead regions. The nodes read them from their own threads.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/dev_plan.h"
#include "http/route.h"
#include "os/endpoint.h"
#include "time/instant.h"
#include "wire/json.h"

namespace distkv::cli {

class DevFaults {
public:
    // Ends and starts the nodes of a region.
    struct Power {
        std::function<void(std::string_view region)> kill;
        std::function<base::Result<void>(std::string_view region)> revive;
    };
    explicit DevFaults(Power power) : power_(std::move(power)) {}

    // {"fault":"cut","regions":["us-east","eu-west"]}, or of one region from all others;
    // {"fault":"slow","regions":["us-east","eu-west"],"by":"300ms"}, there and back;
    // {"fault":"skew","regions":["us-east"],"by":"2s"}, its clocks are ahead; "-2s": behind;
    // {"fault":"kill","regions":["us-east"]}, and "revive";
    // {"fault":"heal"}, everything, or what concerns {"regions":[...]}.
    // Returns kInvalid if it is none of these or would kill the last region, and kRedirect if it
    // would kill the region that answers; nothing changes then. One thread calls this at a time.
    base::Result<void> take(const wire::Json& wanted, std::string_view asked_in);

    // {"faults":[...]}: those that are on, as take() understands them.
    [[nodiscard]] wire::Json json() const;

    // For os::NetworkOptions and os::NodeOptions of that node. The faults must outlive them.
    [[nodiscard]] std::function<std::optional<time::Duration>(const os::Endpoint&)> ways_from(
        const DevPlan& plan, const node::Settings& node) const;
    [[nodiscard]] std::function<time::Duration()> clock_of(const node::Settings& node) const;

private:
    using Region = std::size_t;  // An index into kDevRegions.
    struct Link {
        std::atomic<bool> cut = false;
        std::atomic<time::Duration::rep> slower = 0;  // There and back.
    };
    struct Wanted {
        std::string_view fault;
        std::set<Region> regions;
        time::Duration by{};
    };
    static base::Result<Wanted> understand(const wire::Json& wanted);
    base::Result<void> kill(Region region, std::string_view asked_in);
    base::Result<void> revive(Region region);

    // The two ends in any order.
    [[nodiscard]] const Link& link(Region one, Region other) const {
        return links_.at(std::min(one, other)).at(std::max(one, other));
    }

    std::array<std::array<Link, kDevRegions.size()>, kDevRegions.size()> links_;
    std::array<std::atomic<time::Duration::rep>, kDevRegions.size()> clocks_ahead_{};
    std::array<std::atomic<bool>, kDevRegions.size()> dead_{};
    Power power_;
};

// Calls DevFaults::take() on a thread that may wait.
using TakeFault = std::function<world::Task<base::Result<void>>(const wire::Json& wanted)>;

// GET and POST /v1/dev/faults. With null `faults` they answer that this is no `distkv dev` planet.
std::vector<http::HttpRoute> fault_routes(const DevFaults* faults, const TakeFault& take);

}  // namespace distkv::cli
