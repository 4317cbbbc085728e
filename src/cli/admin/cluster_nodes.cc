// `distkv cluster nodes` and `distkv cluster events`: what each node uses, and what has happened.

#include "admin/api/cluster.h"
#include "admin/api/nodes.h"
#include "admin/keyspaces/history_text.h"
#include "cli/admin/verbs.h"
#include "cli/text/format.h"
#include "directory/contents.h"

namespace distkv::cli {
namespace {

void print_node_facts(const admin::NodeList& list, const Output& output) {
    Table table({"node", "region", "state", "version", right("replicas"), right("leaders"),
                 right("clock"), right("cores"), "memory", "disk", "files", "certificate"});
    for (const admin::NodeFacts& one : list.nodes) {
        const auto offset = std::chrono::microseconds(one.clock_offset_us.value_or(0));
        std::vector<Cell> cells{shown(one.node),
                                shown(one.region),
                                one.up ? Cell(shown(one.state)) : Cell("unreachable", Tone::kBad),
                                shown(one.version),
                                grouped(one.replicas),
                                grouped(one.leaders),
                                Cell(one.clock_offset_us ? short_text(offset) : "",
                                     one.clock_is_off ? Tone::kBad : Tone::kPlain)};
        if (const auto& its = one.vitals) {
            const auto& left_s = its->certificate_expires_in_s;
            cells.insert(
                cells.end(),
                {fixed_decimals(its->cpu_cores, 2),
                 size_text(its->memory_bytes) + " of " + size_text(its->memory_limit_bytes),
                 size_text(its->disk_used_bytes) + ", " + size_text(its->disk_free_bytes) + " free",
                 grouped(its->open_files) + " of " + grouped(its->open_files_max),
                 !left_s       ? "none"
                 : *left_s < 0 ? "expired"
                               : counted(*left_s / 86'400, "day")});
        }
        cells.resize(12, "");
        table.row(std::move(cells));
    }
    table.print(output);
}

void print_cluster_events(const admin::EventList& list, const Output& output) {
    Table table({"time", "kind", "user", "what"});
    for (const admin::EventInfo& one : list.events) {
        table.row({shown(one.time), shown(one.kind), shown(one.user), shown(one.text)});
    }
    table.print_or("There are no such events.", output);
    if (list.warning) {
        output.out << output.paint(shown(list.warning), Tone::kWarn) << "\n";
    }
}

struct EventOptions {
    std::optional<std::string> kind;
    std::uint64_t limit = admin::ListEvents().limit;
};

Task<Result<void>> cluster_events(const AdminClient& client, const EventOptions& options,
                                  const Output& output) {
    admin::ListEvents wanted{.limit = options.limit};
    if (const auto read = admin::read_json(admin::to_json(options.kind), wanted.kind); !read) {
        co_return fail(Errc::kInvalid, "--kind " + read.error().detail);
    }
    co_return show(CO_TRY(co_await client.ask(admin::kListEvents, wanted)), print_cluster_events,
                   output);
}

}  // namespace

void add_nodes_verbs(AdminVerbs& verbs) {
    verbs
        .add("nodes", "Show each node's version, CPU, memory, disk, clock and certificate",
             showing(admin::kListNodes, print_node_facts))
        .help("The clock is the offset from the node that answers.", {"", "--json"});
    auto& options = verbs.more_options<EventOptions>();
    verbs
        .add("events", "Show the latest failovers, splits, troubles and changes", options,
             cluster_events)
        .option({"--kind", "KIND"}, options.kind, "Only failover, split, node, health or change")
        .option({"--limit", "N"}, options.limit, "At most this many (default 50)")
        .help("The cluster keeps the last 100 of each kind. A change names its user.",
              {"", "--kind change --limit 10"});
}

// `distkv cluster heal`: shows, sets and pauses what the cluster does about silent nodes.

namespace {

struct HealOptions {
    std::optional<Duration> after;
    bool pause = false;
    bool resume = false;
};

void print_healing(const admin::HealingInfo& healing, const Output& output) {
    output.out << fmt::format("Healing is {}. It begins when a node has been silent for {}.\n",
                              healing.paused ? "paused" : "on",
                              admin::history_text(healing.after_s * 1000));
    for (const std::string& note : healing.notes) {
        output.out << shown(note) << "\n";
    }
}

Task<Result<void>> cluster_heal(const AdminClient& client, const HealOptions& options,
                                const Output& output) {
    admin::SetHealing request;
    if (options.after) {
        request.after_s = std::chrono::ceil<std::chrono::seconds>(*options.after).count();
    }
    if (options.pause || options.resume) {
        request.paused = options.pause;
    }
    if (request.after_s || request.paused) {
        CO_TRY(co_await client.ask(admin::kSetHealing, request));
    }
    const admin::ClusterInfo status = CO_TRY(co_await client.ask(admin::kClusterStatus));
    if (!status.healing) {
        co_return fail(Errc::kInvalid, "this node is too old to heal; upgrade all nodes");
    }
    co_return show(*status.healing, print_healing, output);
}

}  // namespace

void add_heal_verb(AdminVerbs& verbs) {
    auto& options = verbs.more_options<HealOptions>();
    verbs.add("heal", "Show, set or pause the healing of dead nodes", options, cluster_heal)
        .option({"--after", "TIME"}, options.after,
                "The silence after which it begins (at first 10m)",
                SpanRange{1s, std::chrono::seconds(directory::kHealAfterSecondsMax)})
        .flag("--pause", options.pause, "Begin no new copies, as during maintenance")
        .flag("--resume", options.resume, "End the pause")
        .check([&options]() -> Result<void> {
            return options.pause && options.resume
                       ? fail(Errc::kInvalid, "give either --pause or --resume")
                       : Result<void>();
        })
        .help(
            "The replicas of a node that stays silent are made again on the other nodes of its "
            "region. The node stays a member, and gets replicas again if it returns.",
            {"", "--after 30m", "--pause"});
}

}  // namespace distkv::cli
