#include "cli/dev/faults.h"

#include <future>

#include "cli/arguments.h"
#include "geo/geography.h"

namespace distkv::cli {

namespace {

constexpr SpanRange kSlower{.min = 0ms, .max = 10s};
constexpr SpanRange kSkew{.min = 0ms, .max = 24h};
constexpr Duration kLookAtDiskEvery = 100ms;
constexpr std::uint64_t kMoreThanAnyDisk = std::uint64_t{1} << 62;

// How many regions each fault has, and how it is written.
struct Kind {
    std::string_view name;
    std::size_t regions_min;
    std::size_t regions_max;
    std::string_view example;
};
constexpr Kind kKinds[] = {
    {"cut", 1, 2, R"({"fault":"cut","regions":["us-east","eu-west"]})"},
    {"slow", 2, 2, R"({"fault":"slow","regions":["us-east","eu-west"],"by":"300ms"})"},
    {"skew", 1, 1, R"({"fault":"skew","regions":["us-east"],"by":"2s"})"},
    {"disk-full", 1, 1, R"({"fault":"disk-full","regions":["us-east"]})"},
    {"disk-hang", 1, 1, R"({"fault":"disk-hang","regions":["us-east"]})"},
    {"kill", 1, 1, R"({"fault":"kill","regions":["us-east"]})"},
    {"revive", 1, 1, R"({"fault":"revive","regions":["us-east"]})"},
    {"heal", 0, 2, R"({"fault":"heal"})"}};

Task<Result<FaultList>> list_faults(const DevFaults* faults, admin::NoFields /*request*/,
                                    admin::Call& call) {
    if (faults == nullptr) {
        co_return call.fail(http::Problem::kNoSuchPath,
                            "faults exist only on a planet of distkv dev");
    }
    co_return faults->current();
}

}  // namespace

// Finds a region by any of its names.
DevFaults::Region DevFaults::index_of(std::string_view region) const {
    const auto is_it = [region](const std::string& each) {
        return geo::is_same_place(each, region);
    };
    return static_cast<Region>(std::ranges::find_if(regions_, is_it) - regions_.begin());
}

Result<DevFaults::Wanted> DevFaults::understand(const Fault& wanted) const {
    const std::string& name = wanted.fault;
    const auto* const kind = std::ranges::find(kKinds, name, &Kind::name);
    if (kind == std::end(kKinds)) {
        return fail(Errc::kInvalid,
                    "there is no fault " + in_quotes(name) +
                        "; use cut, slow, skew, disk-full, disk-hang, kill, revive or heal");
    }
    Wanted understood{.fault = kind->name, .regions = {}};
    for (const std::string& called : wanted.regions) {
        if (index_of(called) == regions_.size()) {
            return fail(Errc::kInvalid, "there is no region {} here; use one of {}",
                        in_quotes(called), admin::plain_text(admin::to_json(regions_)));
        }
        if (!understood.regions.insert(index_of(called)).second) {
            return fail(Errc::kInvalid, in_quotes(called) + " is named twice");
        }
    }
    const std::size_t count = understood.regions.size();
    if (count < kind->regions_min || count > kind->regions_max) {
        return fail(Errc::kInvalid, "{} does not take {} regions; for example: {}", name, count,
                    kind->example);
    }
    if (name == "slow" || name == "skew") {
        const std::string text = wanted.by.value_or("");
        const bool is_behind = name == "skew" && text.starts_with('-');
        const auto by =
            parse_span(text.substr(is_behind ? 1 : 0), name == "slow" ? kSlower : kSkew);
        if (!by) {
            return fail(Errc::kInvalid, "by: " + by.error().detail);
        }
        understood.by = is_behind ? -*by : *by;
    }
    return understood;
}

Result<void> DevFaults::kill(Region region, std::string_view asked_in) {
    const std::string name(regions_.at(region));
    if (dead_.at(region)) {
        return {};
    }
    if (std::count(dead_.begin(), dead_.end(), true) + 1 == std::ssize(regions_)) {
        return fail(Errc::kInvalid, name + " is the last living region; revive another one first");
    }
    if (name == asked_in) {
        return fail(
            Errc::kRedirect,
            "a node of {} cannot kill its own region; use the planet's HTTP port (8009 by default)",
            name);
    }
    power_.kill(name);
    dead_.at(region) = true;
    return {};
}

Result<void> DevFaults::revive(Region region) {
    if (dead_.at(region)) {
        TRY(power_.revive(regions_.at(region)));
        dead_.at(region) = false;
    }
    return {};
}

Result<void> DevFaults::take(const Fault& wanted, std::string_view asked_in) {
    const auto [fault, regions, by] = TRY(understand(wanted));
    if (fault == "kill") {
        return kill(*regions.begin(), asked_in);
    }
    if (fault == "revive") {
        return revive(*regions.begin());
    }
    if (fault.starts_with("disk-")) {
        (fault == "disk-full" ? disks_are_full_ : disks_hang_).at(*regions.begin()) = true;
        return {};
    }
    for (Region one = 0; one < regions_.size(); ++one) {
        if (fault == "heal" && (regions.empty() || regions == std::set{one})) {
            disks_are_full_.at(one) = disks_hang_.at(one) = false;
            TRY(revive(one));
        }
        if ((fault == "skew" || fault == "heal") && (regions.empty() || regions.contains(one))) {
            clocks_ahead_.at(one) = by.count();
        }
        for (Region other = one + 1; other < regions_.size(); ++other) {
            Link& link = links_.at(one).at(other);
            // Two regions name the link between them, one region all its links, none every link.
            if (regions.count(one) + regions.count(other) < regions.size() || fault == "skew") {
                continue;
            }
            if (fault != "slow") {
                link.cut = fault == "cut";
            }
            if (fault != "cut") {
                link.slower = by.count();
            }
        }
    }
    return {};
}

FaultList DevFaults::current() const {
    std::vector<Fault> faults;
    const auto add_if = [&faults](bool is_on, const Fault& fault) {
        faults.insert(faults.end(), is_on ? 1 : 0, fault);
    };
    for (Region one = 0; one < regions_.size(); ++one) {
        for (Region other = one + 1; other < regions_.size(); ++other) {
            const Duration slower{link(one, other).slower};
            add_if(link(one, other).cut, {"cut", {regions_[one], regions_[other]}});
            add_if(slower != 0ms, {"slow", {regions_[one], regions_[other]}, exact_text(slower)});
        }
    }
    for (Region region = 0; region < regions_.size(); ++region) {
        const Duration ahead{clocks_ahead_.at(region)};
        add_if(ahead != 0ms, {"skew", {regions_[region]}, exact_text(ahead)});
        add_if(disks_are_full_.at(region), {"disk-full", {regions_[region]}});
        add_if(disks_hang_.at(region), {"disk-hang", {regions_[region]}});
        add_if(dead_.at(region), {"kill", {regions_[region]}});
    }
    return {std::move(faults)};
}

std::function<std::optional<Duration>(const os::Endpoint&)> DevFaults::ways_from(
    const DevPlan& plan, const node::Settings& node) const {
    struct Way {
        const Link* link;
        Duration one_way;
    };
    std::map<std::uint16_t, Way> ways;  // By port: peers are all at one address.
    for (const node::Settings& other : plan.nodes) {
        const auto at = os::parse_endpoint(other.listen_peer);
        if (at && other.region != node.region) {
            ways[at->port] = {.link = &link(index_of(node.region), index_of(other.region)),
                              .one_way = round_trip(plan, node.region, other.region) / 2};
        }
    }
    if (ways.empty()) {
        return nullptr;
    }
    return [ways = std::move(ways)](const os::Endpoint& to) -> std::optional<Duration> {
        const auto found = ways.find(to.port);
        if (found == ways.end()) {
            return Duration::zero();
        }
        const auto& [link, one_way] = found->second;
        return link->cut ? std::nullopt : std::optional(one_way + Duration(link->slower) / 2);
    };
}

std::function<Duration()> DevFaults::clock_of(const node::Settings& node) const {
    const Region region = index_of(node.region);
    if (region == regions_.size()) {
        return nullptr;
    }
    return [&ahead = clocks_ahead_.at(region)] { return Duration(ahead); };
}

// Nothing is written to fill the user's disk: the node is told to keep more room than any disk has.
Task<void> DevFaults::strike_disk(const node::Settings& node, node::Running& running) const {
    World& world = running.world;
    const Region region = index_of(node.region);
    // A disk hangs because its thread for syncs is given a job that waits for this promise.
    // Destroying the promise ends the wait, so the thread is also freed if the node is killed.
    std::optional<std::promise<void>> hang;
    for (; region < regions_.size() && !world.stopping();
         co_await world.sleep_aligned(kLookAtDiskEvery)) {
        running.room.set_reserve(disks_are_full_.at(region) ? kMoreThanAnyDisk
                                                            : node.reserve_bytes);
        if (!disks_hang_.at(region)) {
            hang.reset();
        } else if (!hang) {
            static_cast<os::Disk&>(world.disk())
                .threads()
                .sync.push([end = hang.emplace().get_future()] { end.wait(); });
        }
    }
}

std::vector<http::HttpRoute> fault_routes(const DevFaults* faults, const TakeFault& take) {
    const auto inject = [take](const DevFaults* its, const Fault& wanted,
                               admin::Call& call) -> Task<Result<FaultList>> {
        if (its != nullptr) {
            if (const auto taken = co_await take(wanted); !taken) {
                co_return taken.error().code == Errc::kRedirect
                    ? call.fail(http::Problem::kWrongNode, taken.error().detail)
                    : std::unexpected(taken.error());
            }
        }
        co_return co_await list_faults(its, {}, call);
    };
    return {admin::route(kListFaults, faults, list_faults),
            admin::route(kInjectFault, faults, inject)};
}

}  // namespace distkv::cli
