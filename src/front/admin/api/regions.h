// The operations on regions, and the health checks by which Redis clients choose one.
#pragma once

#include "admin/api/operation.h"

namespace distkv::admin {

struct RegionInfo {
    std::string name;
    std::optional<std::string> place;
    std::optional<double> latitude;
    std::optional<double> longitude;
    std::vector<std::string> aliases;
    std::uint64_t nodes = 0;
    std::uint64_t nodes_up = 0;
    bool healthy = false;
    std::vector<std::string> home_of;
    Fields fields() {
        return {{"name", name},           {"place", place},     {"latitude", latitude},
                {"longitude", longitude}, {"aliases", aliases}, {"nodes", nodes},
                {"nodes_up", nodes_up},   {"healthy", healthy}, {"home_of", home_of}};
    }
};

struct RoundTrip {
    std::string from;
    std::string to;
    std::optional<double> ms;
    std::optional<double> floor_ms;
    std::optional<double> route_factor = {};
    std::optional<double> p50_ms = {};
    std::optional<double> p99_ms = {};
    Fields fields() {
        return {{"from", from},
                {"to", to},
                {"ms", ms, "Null if unknown."},
                {"floor_ms", floor_ms, "The time that light needs in fibre."},
                maybe({"route_factor", route_factor, "`ms` divided by `floor_ms`."}),
                maybe({"p50_ms", p50_ms, "Of two minutes, between the slowest pair of nodes."}),
                maybe({"p99_ms", p99_ms})};
    }
};

struct RegionList {
    std::vector<RegionInfo> regions;
    std::vector<RoundTrip> round_trips;
    Fields fields() {
        return {{"regions", regions},
                {"round_trips", round_trips, "One for each pair of regions."}};
    }
};
inline constexpr Operation<NoFields, RegionList> kListRegions{
    {"listRegions", "GET", "/v1/regions", Permission::kMonitor,
     "Lists the regions, their health, and the round trips between them."}};

struct AddRegion {
    std::string name;
    std::optional<std::string> place = {};
    Fields fields() {
        return {{"name", name},
                maybe({"place", place, "Latitude and longitude. Not needed for a known place."})};
    }
};
inline constexpr Operation<AddRegion, Changed> kAddRegion{
    {"addRegion", "POST", "/v1/regions", Permission::kClusterAdmin,
     "Adds a region, or changes its location.", R"({"name":"fra","place":"50.11,8.68"})"}};

struct RegionScope {
    std::string region;
    std::optional<std::string> keyspace = {};
    Fields fields() {
        return {{"region", region},
                in_query({"keyspace", keyspace, "Default: all keyspaces."}, "default")};
    }
};
inline constexpr Operation<RegionScope, Changed> kPauseRegion{
    {"pauseRegion", "POST", "/v1/regions/{region}/pause", Permission::kClusterAdmin,
     "Pauses replication to a region. In an active keyspace, sends its clients elsewhere."}};
inline constexpr Operation<RegionScope, Changed> kResumeRegion{
    {"resumeRegion", "POST", "/v1/regions/{region}/resume", Permission::kClusterAdmin,
     "Resumes replication to a region, which then catches up."}};

enum class LagState : std::uint8_t {
    kFollowing,
    kCopying,  // Its first copy is not complete.
    kPaused,
    kSilent,    // The leader of a branch there was not heard.
    kDrained,   // It is paused, and the other regions of its active keyspace have all its writes.
    kOutdated,  // It has lost data of its active keyspace, and does not serve it.
};
inline Choices choices_of(LagState /*any*/) {
    static constexpr std::string_view kNames[] = {"following", "copying", "paused",
                                                  "silent",    "drained", "outdated"};
    return kNames;
}

struct RegionLag {
    std::string region;
    LagState state = {};
    std::optional<double> age_ms;
    std::optional<std::uint64_t> behind;
    std::optional<std::uint64_t> held_bytes = {};
    std::optional<std::uint64_t> crowded_keys = {};
    Fields fields() {
        return {{"region", region},
                {"state", state},
                {"age_ms", age_ms, "Of the oldest partition."},
                {"behind", behind, "In log entries."},
                maybe({"held_bytes", held_bytes,
                       "Deleted data that waits until all active regions have seen that."}),
                maybe({"crowded_keys", crowded_keys, "Keys with 10 or more siblings."})};
    }
};

struct KeyspaceLag {
    std::string keyspace;
    std::string home;
    std::vector<RegionLag> regions;
    Fields fields() {
        return {
            {"keyspace", keyspace}, {"home", home, "`all` if it is active."}, {"regions", regions}};
    }
};

struct LagList {
    std::vector<KeyspaceLag> keyspaces;
    Fields fields() { return {{"keyspaces", keyspaces}}; }
};
inline constexpr Operation<NoFields, LagList> kReplicationLag{
    {"getLag", "GET", "/v1/lag", Permission::kMonitor,
     "Shows how far each region lags behind the home of each keyspace."}};

// If two nodes report on the same partition after a change of leader, the verdict that is declared
// later here wins.
enum class Likeness : std::uint8_t { kNotCompared, kComparing, kOneRegion, kEqual, kDiffer };
inline Choices choices_of(Likeness /*any*/) {
    static constexpr std::string_view kNames[] = {"not compared", "comparing", "one region",
                                                  "equal", "differ"};
    return kNames;
}

struct CompareRegions {
    std::optional<std::string> keyspace = {};
    std::optional<std::uint64_t> since_us = {};
    Fields fields() {
        return {in_query({"keyspace", keyspace, "With its children. Default: all."}, "default"),
                in_query({"since_us", since_us, "From the last answer. Default: begin anew."},
                         "1800000000000000")};
    }
};

struct Finding {
    std::string keyspace;
    Likeness verdict = {};
    std::string detail;
    std::uint64_t partitions = 0;
    Fields fields() {
        return {{"keyspace", keyspace},
                {"verdict", verdict},
                {"detail", detail, "For a person to read. It names no key."},
                {"partitions", partitions, "How many have this verdict."}};
    }
};

struct Comparison {
    Likeness verdict = {};
    std::uint64_t since_us = 0;
    std::vector<Finding> findings = {};
    Fields fields() {
        return {{"verdict", verdict, "While it is `comparing`, ask again with `since_us`."},
                {"since_us", since_us, "When it was first asked, in microseconds since 1970."},
                {"findings", findings}};
    }
};
inline constexpr Operation<CompareRegions, Comparison> kCompareRegions{
    {"compareRegions", "POST", "/v1/comparisons", Permission::kKeyspaceAdmin,
     "Compares the data of all regions now, and begins to repair what differs."}};

// ---- The part of Redis Enterprise's REST API that Redis clients use. A "bdb" is a keyspace.

struct BdbEndpoint {
    std::string dns_name;
    std::vector<std::string> addr;
    std::uint64_t port = 0;
    Fields fields() { return {{"dns_name", dns_name}, {"addr", addr}, {"port", port}}; }
};

struct Bdb {
    std::uint64_t uid = 0;
    std::string name;
    std::vector<BdbEndpoint> endpoints;
    Fields fields() {
        return {{"uid", uid, "The id of the keyspace."}, {"name", name}, {"endpoints", endpoints}};
    }
};
inline constexpr Operation<NoFields, std::vector<Bdb>> kListBdbs{
    {"listBdbs", "GET", "/v1/bdbs", Permission::kMonitor,
     "Lists keyspaces as Redis Enterprise lists databases, for Redis clients."}};

struct AvailabilityRequest {
    std::string uid;
    std::optional<std::string> extend_check = {};
    std::optional<std::uint64_t> tolerance_ms = {};
    Fields fields() {
        return {{"uid", uid},
                in_query({"extend_check", extend_check}, "lag"),
                in_query({"availability_lag_tolerance_ms", tolerance_ms}, "5000")};
    }
};

struct Availability {
    bool available = false;
    Fields fields() { return {{"available", available}}; }
};
inline constexpr Operation<AvailabilityRequest, Availability> kCheckAvailability{
    {"checkAvailability", "GET", "/v1/bdbs/{uid}/availability", Permission::kMonitor,
     "Says whether clients should use this node's region, or why not (503)."}};

}  // namespace distkv::admin
