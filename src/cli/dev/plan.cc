#include "cli/dev/plan.h"

#include <filesystem>

#include "cli/scenario/file.h"
#include "os/endpoint.h"
#include "time/timeouts.h"

namespace distkv::cli {

using node::Settings;

namespace {

constexpr std::uint64_t kPeerPortsAbove = 10'000;  // Above the RESP port, like Redis Cluster's bus.
constexpr std::uint64_t kClusterPortsAbove = 100;  // For clients that know Redis Cluster.
// The nodes of a planet share the memory and the open files of one process.
constexpr std::uint64_t kPlanetNodesMax = 15;
constexpr std::string_view kHere = "127.0.0.1";
constexpr std::string_view kLocalRegion = "local";  // The region of a plain cluster.

std::string at(std::string_view host, std::uint64_t port) {
    return to_string(
        os::Endpoint{.host = std::string(host), .port = static_cast<std::uint16_t>(port)});
}

bool is_planet(const Dev& options) {
    return options.nodes == 0;
}
std::uint64_t nodes_in_all(const Dev& options) {
    return is_planet(options) ? options.nodes_per_region * options.layout.regions.size()
                              : options.nodes;
}

// "us-east-1", "node-1": the names show which nodes a data directory has.
std::string name_of(const Dev& options, bool planet, std::uint64_t number) {
    const std::vector<play::Region>& regions = options.layout.regions;
    return planet ? fmt::format("{}-{}", regions[number % regions.size()].name,
                                number / regions.size() + 1)
                  : fmt::format("node-{}", number + 1);
}

std::uint64_t nodes_there(const Dev& options, bool planet) {
    std::uint64_t there = 0;
    while (!options.data.empty() &&
           std::filesystem::exists(options.data + "/" + name_of(options, planet, there) +
                                   "/identity")) {
        ++there;
    }
    return there;
}

// Returns the address at which local clients reach a listener.
std::string reached_at(const std::string& listen) {
    return listen == "0.0.0.0" ? std::string(kHere) : listen == "::" ? "::1" : listen;
}

// The first HTTP port is shared by all nodes.
std::uint64_t http_port_of(const Dev& options, std::uint64_t number) {
    return options.http + 1 + number;
}

// Whether the gazetteer knows the region, and at these coordinates.
bool is_in_its_place(const std::string& region, geo::Coordinates place) {
    const auto known = geo::find_place(region);
    return known && known->at == place;
}

Settings settings_of(const Dev& options, const std::string& data, std::uint64_t number) {
    const std::string host = reached_at(options.listen);
    Settings settings;
    settings.insecure = true;  // Also with --listen, whose help says so.
    settings.region = kLocalRegion;
    if (is_planet(options)) {
        const auto& [name, place] = options.layout.regions[number % options.layout.regions.size()];
        settings.region = name;
        settings.place = is_in_its_place(name, place) ? "" : to_string(place);
    }
    settings.data = data + "/" + name_of(options, is_planet(options), number);
    settings.listen_peer = at(kHere, options.resp + number + kPeerPortsAbove);
    settings.listen_resp = at(options.listen, options.resp + number);
    settings.listen_http = at(options.listen, http_port_of(options, number));
    settings.listen_cluster = at(options.listen, options.resp + number + kClusterPortsAbove);
    settings.advertise_resp = at(host, options.resp + number);
    settings.advertise_http = at(host, http_port_of(options, number));
    settings.advertise_cluster = at(host, options.resp + number + kClusterPortsAbove);
    settings.client_networks = options.networks;
    settings.replication = std::min<std::uint64_t>(nodes_in_all(options), 3);
    // Small sizes, to suit a laptop.
    settings.reactors = 1;  // The nodes of the planet share the cores.
    settings.cache_bytes = std::uint64_t{64} << 20;
    settings.keys_bytes = std::uint64_t{32} << 20;
    settings.reserve_bytes = std::uint64_t{256} << 20;
    if (number > 0) {
        settings.join = {at(host, http_port_of(options, 0))};
    }
    return settings;
}

struct Port {
    os::Endpoint at;
    std::string what;  // What the port is for.
};
std::vector<Port> ports_of(const Dev& options) {
    const auto port = [&](std::uint64_t number) { return static_cast<std::uint16_t>(number); };
    std::vector<Port> ports{{{options.listen, port(options.http)}, "the HTTP port"}};
    for (std::uint64_t i = 0; i < nodes_in_all(options); ++i) {
        const std::string whose = name_of(options, is_planet(options), i) + "'s port for ";
        const std::string& listen = options.listen;
        ports.push_back({{listen, port(options.resp + i)}, whose + "Redis clients"});
        ports.push_back({{listen, port(http_port_of(options, i))}, whose + "HTTP"});
        ports.push_back({{listen, port(options.resp + i + kClusterPortsAbove)},
                         whose + "clients of Redis Cluster (--resp and 100)"});
        ports.push_back({{std::string(kHere), port(options.resp + i + kPeerPortsAbove)},
                         whose + "other nodes (--resp and 10,000)"});
    }
    return ports;
}

// Returns what is wrong with the ports; empty if nothing is.
std::string trouble_with_ports(const Dev& options) {
    const std::vector<Port> ports = ports_of(options);
    for (auto port = ports.begin(); port != ports.end(); ++port) {
        const auto same = std::ranges::find(ports.begin(), port, port->at.port,
                                            [](const Port& other) { return other.at.port; });
        if (same != port) {
            return fmt::format("{} would be {} and {}", port->at.port, same->what, port->what);
        }
    }
    for (const Port& port : ports) {
        if (const auto free = os::listen_at(port.at); !free) {
            return port.what + ": " + free.error().detail;
        }
    }
    return "";
}

Result<void> take_layout(Dev& asked) {
    if (std::error_code missing; std::filesystem::is_directory(asked.file, missing)) {
        return fail(Errc::kInvalid,
                    "{} is a folder, not a scenario's file; to keep the data there, use --data",
                    asked.file);
    }
    asked.layout = TRY(layout_in(asked.file));
    if (asked.nodes > 0 || asked.layout.regions.size() < 2) {
        return fail(Errc::kInvalid,
                    "a planet needs a file with two places or more; for a cluster in one "
                    "region, use --nodes without a file");
    }
    if (asked.nodes_per_region == 0 && asked.layout.nodes_per_region > 1) {
        asked.nodes_per_region = asked.layout.nodes_per_region;
    }
    return {};
}

// Refuses a data directory that holds the nodes of a planet with other regions. They would not be
// started, and a new first node would found a second cluster beside them.
Result<void> check_fits(const Dev& options) {
    if (nodes_in_all(options) > kPlanetNodesMax) {
        return fail(Errc::kInvalid, "a planet has at most 15 nodes; use --nodes-per-region 1");
    }
    std::error_code missing;
    std::uint64_t found = 0;
    for (const auto& folder : std::filesystem::directory_iterator(options.data, missing)) {
        found += std::filesystem::exists(folder.path() / "identity", missing) ? 1 : 0;
    }
    if (found > nodes_there(options, is_planet(options))) {
        return fail(Errc::kInvalid, options.data +
                                        " has the nodes of another planet; name the file "
                                        "that it was started with, or use another --data");
    }
    return {};
}

}  // namespace

Result<Dev> settle(Dev asked) {
    if (!asked.file.empty()) {
        TRY(take_layout(asked));
    }
    const std::uint64_t in_one = nodes_there(asked, false);
    const std::uint64_t in_regions = nodes_there(asked, true);
    if (asked.nodes > 0 && asked.nodes_per_region > 0) {
        return fail(Errc::kInvalid,
                    "--nodes makes a cluster in one region, --nodes-per-region one in several; "
                    "use only one of them");
    }
    if ((asked.nodes > 0 && in_regions > 0) || (asked.nodes_per_region > 0 && in_one > 0)) {
        return fail(Errc::kInvalid,
                    "{} has a cluster in {} it starts again; use another --data for a new one",
                    asked.data,
                    in_one > 0 ? "one region; without --nodes-per-region"
                               : "several regions; without --nodes");
    }
    const std::uint64_t regions = asked.layout.regions.size();
    const bool planet = asked.nodes == 0 && in_one == 0;
    std::uint64_t& said = planet ? asked.nodes_per_region : asked.nodes;
    const std::uint64_t there = planet ? (in_regions + regions - 1) / regions : in_one;
    if (said == 0) {
        said = std::max<std::uint64_t>(there, 1);
    }
    // Fewer nodes than the directory has could lack a majority, and would leave the others' data
    // unused.
    if (said < there) {
        return fail(Errc::kInvalid,

                    "{} has {}{}, which need each other; use as many or more, or another --data",
                    asked.data, there, planet ? " nodes a region" : " nodes");
    }
    TRY(check_fits(asked));
    return asked;
}

DevPlan plan_of(const Dev& options, const std::string& data) {
    DevPlan plan{.listen_http = at(options.listen, options.http),
                 .http = at(reached_at(options.listen), options.http),
                 .wan = is_planet(options) ? options.wan : 0,
                 .nodes = {},
                 .layout = options.layout};
    for (const play::Region& region : plan.layout.regions) {
        plan.regions.push_back(region.name);
    }
    for (std::uint64_t i = 0; i < nodes_in_all(options); ++i) {
        plan.nodes.push_back(settings_of(options, data, i));
    }
    return plan;
}

geo::Coordinates coordinates_of(const DevPlan& plan, const std::string& region) {
    const auto found = std::ranges::find(plan.layout.regions, region, &play::Region::name);
    return found == plan.layout.regions.end() ? geo::Coordinates() : found->at;
}

Duration round_trip(const DevPlan& plan, const std::string& one, const std::string& other) {
    const geo::Coordinates here = coordinates_of(plan, one);
    const geo::Coordinates there = coordinates_of(plan, other);
    const Duration light = 2 * geo::light_floor(here, there);
    auto trips = plan.layout.round_trips;  // What is inserted later replaces nothing.
    if (is_in_its_place(one, here) && is_in_its_place(other, there)) {
        trips.emplace(std::set<std::string>{"us-east", "eu-west"}, 80ms);
        trips.emplace(std::set<std::string>{"us-east", "asia-pac"}, 145ms);
        trips.emplace(std::set<std::string>{"eu-west", "asia-pac"}, 212ms);
    }
    const auto link = trips.emplace(std::set{one, other}, time::scaled(light, time::kRouteFactor));
    return std::chrono::duration_cast<Duration>(link.first->second * plan.wan);
}

Result<void> check_ports(const Dev& options) {
    if (const auto any = os::listen_at({.host = options.listen, .port = 0}); !any) {
        return fail(Errc::kInvalid,
                    "--listen: " + any.error().detail +
                        "; use an address of this machine, or 0.0.0.0 for all of them");
    }
    const std::string trouble = trouble_with_ports(options);
    if (trouble.empty()) {
        return {};
    }
    constexpr std::uint64_t kStep = 10;
    Dev other = options;
    for (int tries = 0; tries < 20; ++tries) {
        other.resp = (tries == 0 ? Dev().resp : other.resp + kStep);
        other.http = (tries == 0 ? Dev().http : other.http + kStep);
        if (trouble_with_ports(other).empty()) {
            return fail(Errc::kInvalid, "{}; use --resp {} --http {}", trouble, other.resp,
                        other.http);
        }
    }
    return fail(Errc::kInvalid, trouble + "; --resp and --http choose others");
}

}  // namespace distkv::cli
