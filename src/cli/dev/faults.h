// Faults that users inject into a running `distkv dev`: cut or slow links between regions, wrong
// clocks, bad disks, and dead regions. The nodes read them from their own threads.
#pragma once

#include <atomic>

#include "admin/api/operation.h"
#include "cli/dev/plan.h"
#include "cli/scenario/file.h"
#include "cli/server/node.h"
#include "os/endpoint.h"
#include "time/instant.h"

namespace distkv::cli {

struct Fault {
    std::string fault;
    std::vector<std::string> regions = {};
    std::optional<std::string> by = {};
    admin::Fields fields() {
        return {{"fault", fault, "cut, slow, skew, disk-full, disk-hang, kill, revive or heal."},
                admin::maybe({"regions", regions,
                              "One region means all its links; none, with heal, everything."}),
                admin::maybe(
                    {"by", by, "For slow and skew: a duration. A clock may be behind, by -2s."})};
    }
};

// Describe a current fault, "us-east is dead", and its end, "us-east starts again".
std::string fault_text(const Fault& fault);
std::string healed_text(const Fault& fault);

struct FaultList {
    std::vector<Fault> faults;
    admin::Fields fields() { return {{"faults", faults}}; }
};
inline constexpr admin::Operation<admin::NoFields, FaultList> kListFaults{
    {"listFaults", "GET", "/v1/dev/faults", admin::Permission::kMonitor,
     "Lists the active faults of a planet of distkv dev."}};
inline constexpr admin::Operation<Fault, FaultList> kInjectFault{
    {"injectFault", "POST", "/v1/dev/faults", admin::Permission::kClusterAdmin,
     "Injects a fault into a planet of distkv dev.",
     R"({"fault":"cut","regions":["us-east","eu-west"]})"}};

class DevFaults {
public:
    // Ends and starts the nodes of a region.
    struct Power {
        std::function<void(std::string_view region)> kill;
        std::function<Result<void>(std::string_view region)> revive;
    };
    DevFaults(const DevPlan& plan, Power power)
        : regions_(plan.regions), power_(std::move(power)) {}

    // Returns kInvalid if the fault is malformed or would kill the last region, and kRedirect if it
    // would kill the region that answers; nothing changes then. One thread calls this at a time.
    Result<void> take(const Fault& wanted, std::string_view asked_in);

    [[nodiscard]] FaultList current() const;

    // For os::NetworkOptions and os::NodeOptions of that node. The faults must outlive them.
    [[nodiscard]] std::function<std::optional<Duration>(const os::Endpoint&)> ways_from(
        const DevPlan& plan, const node::Settings& node) const;
    [[nodiscard]] std::function<Duration()> clock_of(const node::Settings& node) const;
    // Runs on the node's only reactor, and gives its disk the faults of its region.
    Task<void> strike_disk(const node::Settings& node, node::Running& running) const;

private:
    using Region = std::size_t;  // An index into `regions_`.
    struct Link {
        std::atomic<bool> cut = false;
        std::atomic<Duration::rep> slower = 0;  // Per round trip.
    };
    struct Wanted {
        std::string_view fault;
        std::set<Region> regions;
        Duration by{};
    };
    [[nodiscard]] Region index_of(std::string_view region) const;
    [[nodiscard]] Result<Wanted> understand(const Fault& wanted) const;
    Result<void> kill(Region region, std::string_view asked_in);
    Result<void> revive(Region region);

    // The two ends in any order.
    [[nodiscard]] const Link& link(Region one, Region other) const {
        return links_.at(std::min(one, other)).at(std::max(one, other));
    }

    std::vector<std::string> regions_;
    std::array<std::array<Link, kOwnPlacesMax>, kOwnPlacesMax> links_;
    std::array<std::atomic<Duration::rep>, kOwnPlacesMax> clocks_ahead_{};
    std::array<std::atomic<bool>, kOwnPlacesMax> dead_{};
    std::array<std::atomic<bool>, kOwnPlacesMax> disks_are_full_{};
    std::array<std::atomic<bool>, kOwnPlacesMax> disks_hang_{};
    Power power_;
};

// Calls DevFaults::take() on a thread that may wait.
using TakeFault = std::function<Task<Result<void>>(const Fault& wanted)>;

// GET and POST /v1/dev/faults. With null `faults` they answer that this is no `distkv dev` planet.
std::vector<http::HttpRoute> fault_routes(const DevFaults* faults, const TakeFault& take);

}  // namespace distkv::cli
