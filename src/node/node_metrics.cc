#include "node/node_metrics.h"

#include <limits>

#include "admin/secrets/trust.h"
#include "admin/status/backups_due.h"
#include "admin/status/held_keys.h"
#include "base/version.h"
#include "directory/splits.h"
#include "storage/version_key.h"

namespace distkv::node {

using metrics::Kind;
using metrics::MetricsText;

namespace {

void write_backups(const Running& node, MetricsText& text) {
    text.family("distkv_backup_age_seconds", Kind::kGauge,
                "How old the newest backup of a keyspace is; +Inf: it has none.");
    const double now = time::to_seconds(node.world.wall_now().time_since_epoch());
    std::map<std::string, bool> overdue;
    for (const auto& [id, keyspace] : node.directory.state().contents().keyspaces) {
        if (const auto state =
                admin::backup_state(node.served.settings(), id, keyspace, node.world.wall_now())) {
            overdue[keyspace.name] = state == admin::BackupState::kOverdue;
            const std::int64_t last = service::last_backup(node.served.settings(), id);
            text.sample({{"keyspace", keyspace.name}},
                        last == 0 ? std::numeric_limits<double>::infinity()
                                  : std::max(0.0, now - static_cast<double>(last)));
        }
    }
    text.family("distkv_backup_overdue", Kind::kGauge,
                "1 if a keyspace's newest backup is older than two of its intervals.");
    for (const auto& [name, is_overdue] : overdue) {
        text.sample({{"keyspace", name}}, is_overdue ? 1 : 0);
    }
}

// These have the names that all of Prometheus's client libraries use.
void write_process(const Running& node, MetricsText& text) {
    text.family("distkv_build_info", Kind::kGauge, "Always 1. Its label is the node's version.");
    text.sample({{"version", base::kVersion}}, 1);
    const auto process = node.service.process();
    if (!process) {
        return;
    }
    text.one("process_cpu_seconds_total", Kind::kCounter, "User and system CPU time.",
             process->user_time + process->system_time);
    text.one("process_resident_memory_bytes", Kind::kGauge, "Resident memory.",
             process->resident_bytes);
    text.one("process_virtual_memory_bytes", Kind::kGauge, "Virtual memory.",
             process->virtual_bytes);
    text.one("process_open_fds", Kind::kGauge, "Open files and sockets.", process->open_files());
    text.one("process_max_fds", Kind::kGauge, "The limit on those.", process->open_files_max);
    const WallTime start = node.world.wall_now() - node.service.up_for();
    text.one("process_start_time_seconds", Kind::kGauge,
             "When the node started, in seconds since 1970.",
             start.time_since_epoch() / std::chrono::seconds(1));
}

void write_healing(const directory::State& state, MetricsText& text) {
    std::size_t nodes = 0;
    std::size_t replicas = 0;
    for (const auto& [id, member] : state.contents().members) {
        nodes += member.is_dead ? 1 : 0;
    }
    for (const auto& [group, branch] : state.contents().branches) {
        for (const auto& [id, replica] : branch.replicas) {
            if (state.find(replica.node)->is_dead && replica.votes() &&
                state.find(branch.keyspace)->state == directory::KeyspaceState::kLive) {
                ++replicas;
            }
        }
    }
    text.one("distkv_dead_nodes", Kind::kGauge,
             "Nodes that have been silent for so long that their replicas are made again.", nodes);
    text.one("distkv_replicas_to_heal", Kind::kGauge,
             "Replicas on those nodes that have not been replaced yet.", replicas);
    text.one("distkv_healing_paused", Kind::kGauge, "1 if an operator has paused healing.",
             state.cluster().healing.is_paused ? 1 : 0);
}

void write_clocks(const Running& node, MetricsText& text) {
    text.family("distkv_clock_ahead_seconds", Kind::kGauge,
                "How far another node's clock is ahead of ours, between two bounds.");
    for (const NodeId other : node.directory.addresses().others()) {
        if (const auto offset = node.probes.clocks().offset_of(other)) {
            const std::string name = to_string(other);
            text.sample({{"node", name}, {"bound", "low"}}, time::to_seconds(offset->low));
            text.sample({{"node", name}, {"bound", "high"}}, time::to_seconds(offset->high));
        }
    }
    text.one("distkv_clocks_off", Kind::kGauge, "Nodes whose clock is provably off.",
             node.probes.clocks().off().size());
    text.family("distkv_light_checked_total", Kind::kCounter,
                "Answers of nodes in other regions, checked against the speed of light.");
    for (const auto& [other, counts] : node.probes.light().counts()) {
        text.sample({{"node", to_string(other)}}, counts.checked);
    }
    text.family("distkv_sooner_than_light_total", Kind::kCounter,
                "Of these, how many came too early; proven: no tolerated clock error explains it.");
    for (const auto& [other, counts] : node.probes.light().counts()) {
        const std::string name = to_string(other);
        text.sample({{"node", name}, {"proven", "no"}}, counts.early - counts.proven);
        text.sample({{"node", name}, {"proven", "yes"}}, counts.proven);
    }
    text.one("distkv_regions_elsewhere", Kind::kGauge,
             "Nodes that are nearer than light allows, if their region is where its name says.",
             node.probes.light().misplaced().size());
}

void write_links(const Running& node, MetricsText& text) {
    const directory::State& state = node.directory.state();
    const directory::Member* const here = state.find(node.world.node());
    text.family("distkv_round_trip_seconds", Kind::kGauge,
                "Round trips of the probes to another node, in the last two minutes.");
    std::map<std::string, Duration> floors;
    for (const auto& [other, member] : state.contents().members) {
        if (here == nullptr || member.is_removed()) {
            continue;
        }
        const std::string& from = state.cluster().regions.at(here->region).name;
        const std::string& to = state.cluster().regions.at(member.region).name;
        floors[to] = 2 * control::light_floor(state, node.world.node(), other);
        if (const auto trips = node.probes.round_trips_to(other)) {
            for (const auto& [percentile, took] :
                 {std::pair("50", trips->p50), {"99", trips->p99}}) {
                text.sample({{"from", from},
                             {"to", to},
                             {"node", to_string(other)},
                             {"percentile", percentile}},
                            time::to_seconds(took));
            }
        }
    }
    text.family("distkv_round_trip_floor_seconds", Kind::kGauge,
                "The round trip of light in fibre to another region.");
    for (const auto& [to, floor] : floors) {
        if (floor > Duration::zero()) {
            text.sample({{"from", state.cluster().regions.at(here->region).name}, {"to", to}},
                        time::to_seconds(floor));
        }
    }
    text.one("distkv_light_refused_nodes", Kind::kGauge,
             "Nodes whose writes this node refuses, because their messages come faster than light.",
             node.probes.light().refused().size());
}

void write_splits(const directory::State& state, MetricsText& text) {
    auto keyspaces = state.contents().keyspaces | std::views::filter([](const auto& at) {
                         return at.second.state == directory::KeyspaceState::kLive;
                     });
    text.family("distkv_keyspace_partitions", Kind::kGauge, "The partitions that a keyspace has.");
    for (const auto& [id, keyspace] : keyspaces) {
        text.sample({{"keyspace", keyspace.name}}, keyspace.partitions);
    }
    text.family("distkv_partitions_to_split", Kind::kGauge,
                "Those that are to split, and have not yet.");
    for (const auto& [id, keyspace] : keyspaces) {
        text.sample({{"keyspace", keyspace.name}}, homes_to_split(state, id).size());
    }
    text.family("distkv_splits_total", Kind::kCounter,
                "How often one of its partitions has split.");
    for (const auto& [id, keyspace] : keyspaces) {
        for (const auto& [cause, count] : keyspace.splits) {
            text.sample({{"keyspace", keyspace.name}, {"cause", name_of(cause)}}, count);
        }
    }
}

// A scrape asks no other node, so the RPO covers only the homes that this node leads.
void write_safety(const Running& node, const admin::Safety& safety, admin::RegionReport own,
                  MetricsText& text) {
    const admin::RegionReports reports{{node.world.node(), std::move(own)}};
    const admin::Choices names = choices_of(admin::SafetyState());
    std::map<std::string, admin::Rpo> rpos;
    text.family("distkv_keyspace_protection", Kind::kGauge,
                "1 for the state that a keyspace is in, as this node sees it.");
    for (const auto& [id, keyspace] : safety.state.contents().keyspaces) {
        if (!admin::has_safety(keyspace)) {
            continue;
        }
        const std::string_view now = names[std::to_underlying(safety.state_of(id))];
        for (const std::string_view name : names) {
            text.sample({{"keyspace", keyspace.name}, {"state", name}}, name == now ? 1 : 0);
        }
        std::vector<GroupId> homes = safety.state.branches_in(id);
        std::erase_if(
            homes, [&](GroupId home) { return node.probes.leader_of(home) != node.world.node(); });
        if (!homes.empty()) {
            rpos[keyspace.name] = safety.rpo_of(homes, reports);
        }
    }
    const auto bound = [](std::optional<std::uint64_t> known) {
        return known ? static_cast<double>(*known) : std::numeric_limits<double>::infinity();
    };
    text.family("distkv_rpo_seconds", Kind::kGauge,
                "How far back a failover of the homes led here may lose writes; +Inf: unknown.");
    for (const auto& [name, rpo] : rpos) {
        text.sample({{"keyspace", name}}, bound(rpo.us) / 1e6);
    }
    text.family("distkv_rpo_writes", Kind::kGauge, "How many it may lose; +Inf: unknown.");
    for (const auto& [name, rpo] : rpos) {
        text.sample({{"keyspace", name}}, bound(rpo.writes));
    }
}

}  // namespace

void write_secrets(const Running& node, const admin::TlsFacts& tls, MetricsText& text) {
    text.one("distkv_secrets_warnings", Kind::kGauge,
             "What `distkv secrets status` warns of, such as removed nodes that know the secrets.",
             admin::secrets_warnings(node.directory.state(), node.service, tls).size());
    if (tls.expires) {
        text.one("distkv_certificate_expiry_timestamp_seconds", Kind::kGauge,
                 "When the first of this node's TLS certificates expires, in seconds since 1970.",
                 tls.expires().time_since_epoch() / std::chrono::seconds(1));
    }
}

Task<void> write_node_metrics(const Running& node, admin::RegionWatch& watch, MetricsText& text) {
    write_process(node, text);
    write_backups(node, text);
    text.one("distkv_open_orphans", Kind::kGauge,
             "1 if this node leads a list of lost writes, of which some wait for an operator.",
             node.probes.reports(node.world.node(), control::Condition::kOpenOrphans) ? 1 : 0);
    write_healing(node.directory.state(), text);
    write_clocks(node, text);
    write_links(node, text);
    write_splits(node.directory.state(), text);
    write_safety(node, watch.safety(), co_await watch.own_for_rpo(), text);
}

}  // namespace distkv::node
