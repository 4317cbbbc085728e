#include "cli/advise/measure.h"

#include "admin/api/cluster.h"

namespace distkv::cli::advise {

namespace {

constexpr std::size_t kProbes = 3;

struct Timed {
    double latency_ms = 0;  // On the node, so without the way from this machine.
    admin::Fields fields() { return {{"latency_ms", latency_ms}}; }
};

Task<Result<std::string>> body_from(const AdminClient& client, admin::NodeInfo node,
                                    admin::HttpQuestion question) {
    question.endpoint = address_of(node.http);
    admin::HttpCallResult said = CO_TRY(co_await client.send(std::move(question)));
    if (said.status / 100 != 2 && !said.is_problem(http::Problem::kNoSuchKey)) {
        co_return fail(Errc::kRetry, "node {} says: {}", node.node.value, said.problem());
    }
    co_return std::move(said.body);
}

Task<Result<std::string>> metrics_from(const AdminClient& client, const admin::NodeInfo& node) {
    return body_from(client, node, {.target = "/metrics"});
}

Task<Result<double>> median_ms(const AdminClient& client, admin::NodeInfo node,
                               admin::HttpQuestion question) {
    std::vector<double> times;
    while (times.size() < kProbes) {
        const std::string body = CO_TRY(co_await body_from(client, node, question));
        times.push_back(CO_TRY(admin::from_json<Timed>(body)).latency_ms);
    }
    std::ranges::sort(times);
    co_return times[kProbes / 2];
}

Task<Result<std::vector<admin::NodeInfo>>> nodes_up(const AdminClient& client) {
    admin::ClusterInfo cluster = CO_TRY(co_await client.ask(admin::kClusterStatus));
    std::erase_if(cluster.nodes, [](const auto& node) { return !node.up || node.http.empty(); });
    co_return std::move(cluster.nodes);
}

}  // namespace

Task<Result<admin::RegionList>> measure_planet(const AdminClient& client) {
    admin::RegionList planet = CO_TRY(co_await client.ask(admin::kListRegions));
    const admin::ClusterInfo cluster = CO_TRY(co_await client.ask(admin::kClusterStatus));
    for (admin::RegionInfo& each : planet.regions) {
        each.nodes = std::ranges::count_if(cluster.nodes, [&each](const admin::NodeInfo& node) {
            return node.region == each.name && node.weight > 0;
        });
    }
    co_return planet;
}

Task<Result<void>> measure_keyspace(const AdminClient& client, std::string name, Measured& into) {
    const admin::LagList lags = CO_TRY(co_await client.ask(admin::kReplicationLag));
    for (const admin::KeyspaceLag& keyspace : lags.keyspaces) {
        for (const admin::RegionLag& each : keyspace.regions) {
            if (keyspace.keyspace == name && each.age_ms) {
                into.age_ms[each.region] = *each.age_ms;
            }
        }
    }
    const admin::FailoverList past = CO_TRY(co_await client.ask(admin::kListFailovers));
    for (const admin::FailoverInfo& each : past.failovers) {
        if (each.keyspace == name && each.silent_ms > 0 && each.took_ms) {
            into.failover_s = static_cast<double>(each.silent_ms + *each.took_ms) / 1000;
        }
    }
    // A sum without some node would look like a smaller keyspace, so it is left out then.
    const admin::ClusterInfo cluster = CO_TRY(co_await client.ask(admin::kClusterStatus));
    const std::string series = fmt::format(R"(distkv_keyspace_disk_bytes{{keyspace="{}"}})", name);
    double bytes = 0;
    for (const admin::NodeInfo& node : cluster.nodes) {
        const auto text = co_await metrics_from(client, node);
        if (!text) {
            co_return Result<void>();
        }
        bytes += metric_in(*text, series);
    }
    into.disk_bytes = bytes;
    co_return Result<void>();
}

Task<Result<void>> probe_keyspace(const AdminClient& client, admin::KeyspaceInfo keyspace,
                                  Measured& into) {
    const admin::HttpQuestion read{
        .target = fmt::format("/read/{}?keyspace={}", kProbeKey, keyspace.name)};
    const admin::HttpQuestion write{.method = "POST",
                                    .target = "/write?keyspace=" + keyspace.name,
                                    .body = fmt::format(R"({{"key":"{}","value":""}})", kProbeKey),
                                    .is_json = true};
    const admin::HttpQuestion remove{
        .method = "DELETE", .target = fmt::format("/v1/kv/{}/{}", keyspace.name, kProbeKey)};
    const std::vector<admin::NodeInfo> nodes = CO_TRY(co_await nodes_up(client));
    // All reads come first: a read of a key that was just written may wait for that write.
    for (const bool writes : {false, true}) {
        for (const std::string& region : keyspace.regions) {
            const auto node = std::ranges::find(nodes, region, &admin::NodeInfo::region);
            if (node == nodes.end()) {
                continue;
            }
            const double ms = CO_TRY(co_await median_ms(client, *node, writes ? write : read));
            (writes ? into.write_ms : into.read_ms)[region] = ms;
            if (writes) {  // In an active keyspace, a region deletes only what it has seen.
                static_cast<void>(CO_TRY(co_await body_from(client, *node, remove)));
            }
        }
    }
    co_return Result<void>();
}

Task<Result<Watch>> watch_cluster(const AdminClient& client, Duration length) {
    Watch watch{.seconds = time::to_seconds(length)};
    const std::vector<admin::NodeInfo> nodes = CO_TRY(co_await nodes_up(client));
    for (const admin::NodeInfo& node : nodes) {
        std::string before = CO_TRY(co_await metrics_from(client, node));
        watch.nodes.push_back({node.node, node.region, std::move(before), {}});
    }
    co_await client.world().sleep_for(length);
    for (std::size_t i = 0; i < nodes.size(); ++i) {
        watch.nodes[i].after = CO_TRY(co_await metrics_from(client, nodes[i]));
    }
    watch.hot = CO_TRY(co_await client.ask(admin::kListHot, {.limit = directory::kPartitionsMax}));
    std::erase_if(watch.nodes, [&watch](const NodeWatch& each) {
        return std::ranges::count(watch.hot.unanswered, each.node) > 0;
    });
    watch.planet = CO_TRY(co_await client.ask(admin::kListRegions));
    watch.keyspaces = CO_TRY(co_await client.ask(admin::kListKeyspaces, {.rpo = false})).keyspaces;
    co_return watch;
}

}  // namespace distkv::cli::advise
