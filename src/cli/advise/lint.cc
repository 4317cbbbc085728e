#include "cli/advise/lint.h"

#include <cstdlib>

#include "cli/admin/outlook.h"
#include "cli/advise/plan.h"
#include "model/level.h"

namespace distkv::cli::advise {

namespace {

constexpr double kFarMs = 5;          // A nearer home costs a read too little to matter.
constexpr double kFarShareMin = 0.1;  // Of a keyspace's reads. Fewer may be a batch job, or noise.

// Counts the reads in the buckets that end above `ms`.
double reads_slower_than(std::string_view text, double ms) {
    double slower = 0;
    for (const char* const protocol : {"resp", "http"}) {
        const std::string labels = fmt::format(R"({{protocol="{}",kind="read")", protocol);
        const std::string bucket = "distkv_request_seconds_bucket" + labels + R"(,le=")";
        double faster = 0;  // The buckets are cumulative, and ascend.
        for (const auto part : std::views::split(text, '\n')) {
            const std::string line(part.begin(), part.end());
            if (line.starts_with(bucket) &&
                std::strtod(&line[bucket.size()], nullptr) * 1000 <= ms) {
                faster = std::strtod(&line[line.rfind(' ')], nullptr);
            }
        }
        slower += metric_in(text, "distkv_request_seconds_count" + labels + "}") - faster;
    }
    return slower;
}

// A request may name a weaker level, so the setting proves nothing. The hot partitions say which
// nodes serve the keyspace, and the latencies of those say whether reads really travel.
std::optional<Finding> strong_by_default(const admin::KeyspaceInfo& keyspace, const Watch& watch) {
    std::uint64_t reads_per_s = 0;
    std::set<NodeId> via;
    for (const admin::HotSpot& spot : watch.hot.partitions) {
        if (spot.keyspace == keyspace.name && spot.reads_per_s > 0) {
            reads_per_s += spot.reads_per_s;
            via.insert(spot.via.begin(), spot.via.end());
        }
    }
    double all = 0;
    std::vector<std::string> evidence{
        fmt::format("Its default level is {}, and it gets about {} reads a second.",
                    keyspace.policy.text("level"), reads_per_s)};
    for (const NodeWatch& each : watch.nodes) {
        const double ms = round_trip_ms(watch.planet, each.region, *keyspace.home).value_or(0);
        const double slow =
            reads_slower_than(each.after, ms / 2) - reads_slower_than(each.before, ms / 2);
        if (via.contains(each.node) && ms >= kFarMs && slow > 0) {
            all += slow;
            evidence.push_back(
                fmt::format("Node {} in {} is {:.0f} ms from the home, and {} of its reads "
                            "took over half of that.",
                            each.node.value, each.region, ms, slow));
        }
    }
    if (all == 0 || all < kFarShareMin * static_cast<double>(reads_per_s) * watch.seconds) {
        return std::nullopt;
    }
    return Finding{"strong by default", keyspace.name, evidence,
                   "Say WITH strong in the reads that need it. If all do, name it in --strong.",
                   "level=session"};
}

// Finds keyspaces whose level promises the latest value, but whose other settings break that
// promise to stay available.
void add_wanting_all(const admin::KeyspaceInfo& keyspace, const Watch& watch,
                     std::vector<Finding>& findings) {
    const std::string level = keyspace.policy.text("level");
    if (keyspace.policy.text("on_partition") == "ap") {
        constexpr std::string_view kDowngraded = "distkv_reads_downgraded_total";
        double stale = 0;
        for (const NodeWatch& each : watch.nodes) {
            stale += std::max(
                0.0, metric_in(each.after, kDowngraded) - metric_in(each.before, kDowngraded));
        }
        findings.push_back(
            {"wanting C, A and P",
             keyspace.name,
             {fmt::format("With level={} and on_partition=ap, reads are stale if the home is away.",
                          level),
              fmt::format("{} reads of all keyspaces have just fallen back to eventual.", stale)},
             "If stale reads do no harm, lower the level instead. Else let them wait.",
             "on_partition=cp"});
    }
    if (keyspace.policy.text("acknowledge") == "async" && !waits_for_operator(keyspace)) {
        findings.push_back(
            {"wanting C, A and P",
             keyspace.name,
             {fmt::format("With level={}, acknowledge=async and failover=always, a cut "
                          "loses writes that reads have shown.",
                          level)},
             "With a standby, a failover loses nothing.",
             "acknowledge=semi-sync"});
    }
}

std::optional<Finding> mixed_levels(const admin::KeyspaceInfo& keyspace, const Watch& watch) {
    const std::string level = keyspace.policy.text("level");
    std::vector<std::string> evidence;
    for (const model::NamedLevel& read : model::kLevels) {
        const std::string series =
            fmt::format(R"(distkv_writes_after_weaker_reads_total{{keyspace="{}",read="{}"}})",
                        keyspace.name, read.name);
        double writes = 0;
        for (const NodeWatch& each : watch.nodes) {
            writes += std::max(0.0, metric_in(each.after, series) - metric_in(each.before, series));
        }
        if (writes > 0) {
            evidence.push_back(fmt::format(
                "Its level is {}, but {} of its writes came right after a read at the level {} on "
                "the same connection.",
                level, writes, read.name));
        }
    }
    if (evidence.empty()) {
        return std::nullopt;
    }
    return Finding{"mixed levels in one flow", keyspace.name, evidence,
                   "A write that depends on such a read may act on a stale value. If these do, "
                   "change the read in the application.",
                   fmt::format("WITH {} GET ...", level == "bounded" ? "strong" : level)};
}

}  // namespace

std::vector<Finding> lint(const Watch& watch, const std::vector<std::string>& need_strong) {
    std::vector<Finding> findings;
    for (const admin::KeyspaceInfo& each : watch.keyspaces) {
        if (!each.home || !reads_at_home(each)) {
            continue;
        }
        if (auto found = strong_by_default(each, watch);
            found && std::ranges::count(need_strong, each.name) == 0) {
            findings.push_back(std::move(*found));
        }
        if (each.regions.size() > 1) {
            add_wanting_all(each, watch, findings);
        }
    }
    for (Finding& each : findings) {
        each.command = fmt::format("distkv keyspace set {} {}", each.keyspace, each.command);
    }
    for (const admin::KeyspaceInfo& each : watch.keyspaces) {
        if (auto found = mixed_levels(each, watch)) {
            findings.push_back(std::move(*found));
        }
    }
    return findings;
}

double metric_in(std::string_view text, std::string_view series) {
    const std::size_t at = text.find(fmt::format("\n{} ", series));
    return at == std::string_view::npos
               ? 0
               : std::strtod(std::string(text.substr(at + series.size() + 2, 32)).c_str(), nullptr);
}

}  // namespace distkv::cli::advise
