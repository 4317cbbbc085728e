#include "cli/advise/figures.h"

#include "admin/keyspaces/history_text.h"
#include "cli/admin/outlook.h"
#include "cli/text/format.h"

namespace distkv::cli::advise {

namespace {

constexpr double kYearSeconds = 365 * 86'400;
constexpr double kMonthSeconds = 30 * 86'400;
constexpr double kPricedBytes = 1U << 30U;  // Prices are for a GiB.

std::optional<double> of_region(const std::map<std::string, double>& all, const std::string& name) {
    return all.contains(name) ? std::optional(all.at(name)) : std::nullopt;
}

std::string bytes_text(double bytes) {
    return size_text(static_cast<std::uint64_t>(std::min(bytes, 1e19)));
}

struct Downtime {
    double share;
    std::string formula;
};

// q is the share of the time that one region is down. Regions are taken to fail independently.
Downtime all_regions_down(const Plan& plan, double q) {
    const std::size_t regions = plan.keyspace.regions.size();
    return {std::pow(q, regions), fmt::format("{:g}^{}", q, regions)};
}

// Each outage of a region that the writes need pauses them. Two of three regions down stop them.
Downtime home_down(const Plan& plan, const Inputs& in, double q) {
    const admin::KeyspaceInfo& keyspace = plan.keyspace;
    const std::string acknowledge = keyspace.policy.text("acknowledge");
    const std::size_t regions = keyspace.regions.size();
    if (acknowledge == "sync" && regions == 2) {
        return {2 * q, fmt::format("2 x {:g}: it needs both regions", q)};
    }
    const bool is_global = keyspace.mode == "global";
    const double pause = !is_global && waits_for_operator(keyspace) ? in.operator_s : in.failover_s;
    if (regions == 1 || plan.cluster_regions < 3 || in.outages * pause / kYearSeconds > q) {
        return {q, fmt::format("{:g}: no region takes over in time", q)};
    }
    const double needed = is_global || acknowledge == "async" ? 1
                          : acknowledge == "sync"             ? static_cast<double>(regions)
                                                              : 2;
    return {
        (needed * in.outages * pause / kYearSeconds) + (3 * q * q),
        fmt::format("{} x {} outages x {} s / year - 3 x {:g}^2", needed, in.outages, pause, q)};
}

void add_links(const Plan& plan, const Inputs& in, const Measured& measured, Figures& all) {
    for (const admin::RoundTrip& trip : plan.planet.round_trips) {
        const geo::Coordinates from = place_of(plan, trip.from);
        const geo::Coordinates to = place_of(plan, trip.to);
        all.push_back({fmt::format("round trip {} - {}", trip.from, trip.to),
                       fmt::format("2 x {} x {} / 200,000 km/s",
                                   kilometres(geo::geodesic_metres(from, to)), in.route_factor),
                       "ms", expected_round_trip_ms(from, to, in.route_factor),
                       round_trip_ms(measured.planet, trip.from, trip.to)});
    }
}

// A copy is at least as old as the way from the farthest region that writes.
void add_ages(const Plan& plan, const Measured& measured, Figures& all) {
    const admin::KeyspaceInfo& keyspace = plan.keyspace;
    for (const std::string& region : keyspace.regions) {
        double farthest = 0;
        for (const std::string& writer : keyspace.regions) {
            if (keyspace.mode == "active" || writer == keyspace.home) {
                farthest = std::max(farthest, *round_trip_ms(plan.planet, writer, region));
            }
        }
        if (farthest > 0 && !reads_at_home(keyspace)) {
            all.push_back({"staleness in " + region, fmt::format("at least {:.0f} / 2", farthest),
                           "ms", farthest / 2, of_region(measured.age_ms, region)});
        }
    }
}

bool reads_wait_for_home(const admin::KeyspaceInfo& keyspace) {
    return reads_at_home(keyspace) && keyspace.policy.text("on_partition") == "cp";
}

}  // namespace

Figures pacelc_figures(const Plan& plan, const Inputs& inputs, const Measured& measured) {
    Figures all;
    add_links(plan, inputs, measured, all);
    const auto add_ways = [&](const std::string& name, auto way_of, const auto& by_region) {
        for (const Users& users : plan.users) {
            const Way way = way_of(plan, users);
            all.push_back(
                {fmt::format("{} from {}", name, users.place), way.formula, "ms", way.ms,
                 users.region_ms > 0 ? std::nullopt : of_region(by_region, users.region)});
        }
        all.push_back({"mean " + name, "by the users' shares", "ms", mean_ms(plan, way_of)});
    };
    add_ways("read", read_way, measured.read_ms);
    add_ways("write", write_way, measured.write_ms);
    add_ages(plan, measured, all);
    if (measured.failover_s) {
        all.push_back({"failover", "--failover-s", "s", inputs.failover_s, measured.failover_s});
    }
    const double q = 1 - (inputs.uptime / 100);
    const auto add_availability = [&](const char* name, bool needs_home) {
        const Downtime down = needs_home ? home_down(plan, inputs, q) : all_regions_down(plan, q);
        all.push_back({name, "1 - " + down.formula, "%", 100 * (1 - down.share)});
    };
    add_availability("availability of reads", reads_wait_for_home(plan.keyspace));
    add_availability("availability of writes", plan.keyspace.mode != "active");
    return all;
}

Figures storage_figures(const Plan& plan, const Inputs& inputs, const Measured& measured) {
    const admin::KeyspaceInfo& keyspace = plan.keyspace;
    Figures all{{"keys and values",
                 fmt::format("{} x {:.0f} B",
                             counted(static_cast<std::uint64_t>(inputs.keys), "key"), inputs.size),
                 "bytes", inputs.keys * inputs.size, measured.bytes}};
    for (const char* const setting : {"history", "journal"}) {
        const std::uint64_t ms = admin::parse_history(keyspace.policy.text(setting)).value_or(0);
        const bool is_endless = ms == directory::kForEver;
        const double seconds = is_endless ? kYearSeconds : static_cast<double>(ms) / 1000;
        if (ms > 0) {
            all.push_back(
                {setting + std::string(is_endless ? ", each year" : ""),
                 fmt::format("{} writes/s x {} s x {:.0f} B", inputs.writes, seconds, inputs.size),
                 "bytes", inputs.writes * seconds * inputs.size});
        }
    }
    double copy = 0;
    for (const Figure& each : all) {
        copy += each.estimate;
    }
    // A global keyspace has one group for all its regions.
    const std::uint64_t groups = keyspace.mode == "global" ? 1 : keyspace.regions.size();
    const std::uint64_t replicas = keyspace.quorums->n;
    all.push_back({"one replica", "the sum", "bytes", copy});
    all.push_back({"all replicas",
                   fmt::format("{} x {}{}", bytes_text(copy), counted(replicas, "replica"),
                               groups > 1 ? fmt::format(" x {} regions", groups) : ""),
                   "bytes", copy * static_cast<double>(groups * replicas), measured.disk_bytes});
    return all;
}

Figures cost_figures(const Plan& plan, const Inputs& inputs, const Measured& measured) {
    const admin::KeyspaceInfo& keyspace = plan.keyspace;
    const auto regions = static_cast<double>(keyspace.regions.size());
    const double disk = storage_figures(plan, inputs, measured).back().estimate;
    const double per_byte = inputs.price_disk / kPricedBytes;
    Figures all{
        {"nodes",
         fmt::format("{} regions x {} in each x ${}", regions, inputs.nodes, inputs.price_node),
         "dollars", regions * inputs.nodes * inputs.price_node},
        {"disks", fmt::format("{} x ${}/GiB", bytes_text(disk), inputs.price_disk), "dollars",
         disk * per_byte,
         measured.disk_bytes ? std::optional(*measured.disk_bytes * per_byte) : std::nullopt}};
    const auto add_transfer = [&](const char* name, double rate, double times) {
        all.push_back(
            {name,
             fmt::format("{}/s x {:.2g} x {:.0f} B x 30 days x ${}/GiB", rate, times, inputs.size,
                         inputs.price_transfer),
             "dollars",
             rate * times * inputs.size * kMonthSeconds / kPricedBytes * inputs.price_transfer});
    };
    double far = 0;  // The share of the requests that begin outside the home.
    for (const Users& users : plan.users) {
        far += keyspace.mode != "active" && users.region != keyspace.home ? users.share : 0;
    }
    add_transfer("writes to the other regions", inputs.writes, regions - 1);
    add_transfer("writes from afar to the home", inputs.writes, far);
    add_transfer("reads from afar at the home", inputs.reads, reads_at_home(keyspace) ? far : 0);
    double sum = 0;
    for (const Figure& each : all) {
        sum += each.estimate;
    }
    all.push_back({"a month", "the sum", "dollars", sum});
    return all;
}

// Snapshots stop in a home that is cut off, so causal and prefix are PC although they read nearby.
std::string pacelc_class(const admin::KeyspaceInfo& keyspace) {
    const std::string level = keyspace.policy.text("level");
    const bool waits = reads_wait_for_home(keyspace) || level == "causal" || level == "prefix";
    return fmt::format("Reads are P{}/E{}, and writes are {}.", waits ? 'C' : 'A',
                       reads_at_home(keyspace) ? 'C' : 'L',
                       keyspace.mode == "active" ? "PA/EL" : "PC/EC");
}

}  // namespace distkv::cli::advise
