// `distkv cluster ...`: shows the cluster, changes its nodes, and waits for slow changes.
#include "admin/api/cluster.h"

#include "admin/api/nodes.h"
#include "cli/admin/verbs.h"
#include "cli/server/init.h"
#include "cli/text/format.h"
#include "cli/text/progress.h"
#include "node/settings/settings.h"
#include "world/stream.h"

namespace distkv::cli {

using admin::ClusterInfo;
using admin::NodeInfo;

namespace {

constexpr Duration kPollClusterEvery = 300ms;

struct ClusterOptions {
    admin::RemoveNode node;
    admin::MoveReplica move{.keyspace = "default"};
    bool dry_run = false;
    std::string confirm;
    Machine added;
    std::uint64_t hours = 1;
    std::optional<std::uint64_t> uses;
};

// A node that the answering node cannot hear, but others can, is alive behind a broken link. It is
// shown as cut off, so that the operator does not take it for dead.
Cell state_cell(const NodeInfo& node) {
    if (node.disk_hangs) {
        return {"disk hangs", Tone::kBad};
    }
    if (!node.up) {
        return {node.heard_by.empty() ? "silent" : "cut off from here", Tone::kBad};
    }
    if (node.disk_is_full) {
        return {"disk full", Tone::kBad};
    }
    return {shown(node.state), node.state == "active" ? Tone::kGood : Tone::kWarn};
}

std::string last_heard(const NodeInfo& node) {
    if (!node.heard_ms_ago) {
        return node.up ? "it answers" : "never";
    }
    const Duration ago = std::chrono::milliseconds(*node.heard_ms_ago);
    return ago < 2s ? "now" : short_text(ago / 1s * 1s) + " ago";
}

Cell disk_cell(const admin::DiskInfo& disk) {
    return {fmt::format("{}, {} free", size_text(disk.used_bytes), size_text(disk.free_bytes)),
            disk.is_short ? Tone::kBad : Tone::kPlain};
}

void print_nodes(const ClusterInfo& status, const Output& output) {
    Table table({right("node"), "state", "region", right("replicas"), right("coming"),
                 right("leaving"), right("leads"), "last heard", "disk", "Redis clients", "HTTP",
                 "rack", "metadata", "clock"});
    for (const NodeInfo& node : status.nodes) {
        table.row({shown(node.node), state_cell(node), shown(node.region),
                   node.weight == 0 ? "no data" : shown(node.replicas), shown(node.coming),
                   shown(node.leaving), shown(node.leads), last_heard(node),
                   node.disk ? disk_cell(*node.disk) : Cell(""), shown(node.resp), shown(node.http),
                   shown(node.rack), node.directory_voter ? "votes" : "",
                   node.clock_is_off ? Cell("off", Tone::kBad) : Cell("")});
    }
    table.print(output);
}

void print_keyspace_health(const ClusterInfo& status, const Output& output) {
    Table table({"keyspace", "regions", right("partitions"), right("replication"), right("history"),
                 right("moving"), right("short of replicas"), right("majority gone"),
                 "last backup"});
    const auto bad = [](std::uint64_t count) {
        return Cell(shown(count), count > 0 ? Tone::kBad : Tone::kPlain);
    };
    for (const admin::KeyspaceHealth& each : status.keyspaces) {
        table.row({shown(each.name) + (each.state == "dropping" ? " (being dropped)" : ""),
                   shown(each.regions), shown(each.partitions), shown(each.replication),
                   shown(each.history), shown(each.changing), bad(each.short_of_replicas),
                   bad(each.lost_majority), backup_age_text(each.backup_age_s)});
    }
    table.print(output);
}

void print_status(const ClusterInfo& status, const Output& output) {
    output.out << output.paint(shown(status.verdict), status.healthy ? Tone::kGood : Tone::kBad)
               << fmt::format("\n\nCluster {}, feature level {}\n", shown(status.cluster.name),
                              status.cluster.feature_level);
    output.out << fmt::format("Users: {}. Clients {}.\n", status.cluster.users,
                              status.cluster.is_open ? "need no password" : "must log in");
    for (const NodeId node : status.cluster.held_back_by) {
        output.out << fmt::format("Node {} knows no higher level, and others do.\n", node);
    }
    if (status.memory) {
        output.out << fmt::format("This node takes {} of memory; its limit is {}.\n",
                                  size_text(status.memory->resident_bytes),
                                  size_text(status.memory->limit_bytes));
    }
    if (status.certificate_expires_in_s >= 0) {
        output.out << fmt::format("The TLS certificates of this node last {} more days.\n",
                                  *status.certificate_expires_in_s / 3600 / 24);
    }
    const admin::HealingInfo healing = status.healing.value_or(admin::HealingInfo());
    if (healing.paused) {
        output.out << output.paint("Healing is paused.", Tone::kWarn) << "\n";
    }
    for (const std::string& note : healing.notes) {
        output.out << "Healing: " << shown(note) << "\n";
    }
    for (const std::string& note : status.racks) {
        output.out << "Racks: " << shown(note) << "\n";
    }
    output.out << "\n";
    print_nodes(status, output);
    output.out << "\n";
    print_keyspace_health(status, output);
    for (const admin::HotPartition& hot : status.hot) {
        output.out << fmt::format(
            "\nHot: a partition of '{}' gets {} requests a second; distkv hot names its keys\n",
            shown(hot.keyspace), grouped(hot.requests_per_s));
    }
}

Task<Result<void>> cluster_status(const AdminClient& client, const Output& output) {
    const ClusterInfo status = CO_TRY(co_await client.ask(admin::kClusterStatus));
    if (!status.healthy) {
        const bool is_writable = status.writable.value_or(status.cluster.leaderless == 0);
        client.exit_with(is_writable ? Exit::kDegraded : Exit::kCannotWrite);
    }
    co_return show(status, print_status, output);
}

void print_audit(const admin::AuditList& list, const Output& output) {
    Table table({"time", "kind", "user", "from", right("count"), "what"});
    for (const admin::AuditInfo& each : list.entries) {
        table.row({shown(each.time),
                   Cell(shown(each.kind), each.kind == "refusal" ? Tone::kWarn : Tone::kPlain),
                   shown(each.user), shown(each.from), shown(each.count),
                   shown(each.what + ' ' + each.object)});
    }
    table.print(output);
}

const NodeInfo* find_node(const ClusterInfo& status, NodeId node) {
    const auto found = std::ranges::find(status.nodes, node, &NodeInfo::node);
    return found == status.nodes.end() ? nullptr : &*found;
}

// Prints what is wrong with the cluster, once it has lasted a while: it may be the reason why the
// user is waiting.
class Trouble {
public:
    explicit Trouble(const Output& output) : output_(output) {}

    void look(const ClusterInfo& status, Duration now) {
        const std::string verdict = status.healthy ? "" : status.verdict;
        if (verdict != verdict_) {
            verdict_ = verdict;
            since_ = now;
            told_ = false;
        }
        if (!verdict.empty() && !told_ && now - since_ >= kLasts) {
            output_.err << printable(verdict) << "\n";
            told_ = true;
        }
    }

private:
    static constexpr Duration kLasts = 5s;

    const Output& output_;
    std::string verdict_;
    Duration since_{};
    bool told_ = false;
};

// Polls the status until `left` returns 0. The progress bar counts down from the highest number
// that `left` has returned so far.
Task<Result<void>> wait_until_none(const AdminClient& client, const Output& output,
                                   std::string what,
                                   std::function<std::uint64_t(const ClusterInfo&)> left) {
    const Stopwatch since;
    std::optional<Progress> progress;
    std::uint64_t most = 0;
    Trouble trouble(output);
    for (;; co_await client.world().sleep_for(kPollClusterEvery)) {
        const ClusterInfo status = CO_TRY(co_await client.ask(admin::kClusterStatus));
        trouble.look(status, since.elapsed());
        const std::uint64_t now = left(status);
        if (now == 0) {
            co_return Result<void>();
        }
        if (now > most) {
            most = now;
            progress.emplace(output, what, most);
        }
        progress->show(most - now, since.elapsed());
    }
}

Result<void> report_done(const std::string& sentence, const Output& output) {
    return report(wire::Json::Object{{"done", sentence}}, sentence, output);
}

// Only the settings go to the standard output, so that the operator can redirect it into the new
// node's file. All advice goes to the error stream.
Task<Result<void>> cluster_add(const AdminClient& client, const ClusterOptions& options,
                               const Output& output) {
    const Machine machine = CO_TRY(Machine::named(options.added.region, options.added.host));
    const admin::Invitation invited =
        CO_TRY(co_await client.ask(admin::kInviteNode, {options.hours * 3600, options.uses}));
    const bool is_local = std::ranges::all_of(invited.join, [](const std::string& address) {
        const auto at = world::parse_endpoint(address);
        return at && node::is_loopback(at->host);
    });
    if (is_local != node::is_loopback(machine.host)) {
        co_return fail(
            Errc::kInvalid,
            is_local ? "this cluster listens on loopback only, so no other machine can join it; "
                       "change [listen] first, or make a new cluster with `distkv init`"
                     : "the other nodes cannot reach " + machine.host +
                           "; use the address of the new machine");
    }
    std::string settings = machine.settings(invited.join, invited.tls) +
                           "token = " + wire::Json(invited.token).line() + "\n";
    if (invited.verify != "off") {
        settings +=
            "\n[client_tls]  # Add the ca, certificate and key that the other nodes name.\n"
            "verify = " +
            wire::Json(invited.verify).line() + "\n";
    }
    output.out << (output.json
                       ? wire::Json(wire::Json::Object{{"settings", settings}}).line() + "\n"
                       : settings);
    output.err << fmt::format(
        "\nSave these settings on {} as /etc/distkv/node.toml, and start the node within {} h.\n"
        "The token is a secret. `distkv cluster rebalance` waits until the node has its share.\n{}",
        machine.host, options.hours,
        invited.needs_certificate
            ? "This cluster asks for a certificate, too: add the [tls] that `distkv cert node` "
              "prints.\n"
            : "");
    const auto status = co_await client.ask(admin::kClusterStatus, {});
    if (status && std::ranges::count(status->nodes, machine.region, &NodeInfo::region) == 1) {
        output.err << fmt::format(
            "{} will have two nodes, and a majority of two needs both. So keyspaces with a "
            "standby\nstay on the first, and others stop if either dies. Add a third node there.\n",
            machine.region);
    }
    co_return Result<void>();
}

Task<Result<void>> cluster_drain(const AdminClient& client, const ClusterOptions& options,
                                 const Output& output) {
    const NodeId id = options.node.node;
    CO_TRY(co_await client.ask(admin::kDrainNode, {id}));
    std::optional<std::string> stays;
    const auto replicas_left = [&](const ClusterInfo& status) -> std::uint64_t {
        const NodeInfo* const node = find_node(status, id);
        stays = node == nullptr ? std::nullopt : node->stays_because;
        return node == nullptr || stays ? 0 : node->replicas + node->leaving;
    };
    CO_TRY(co_await wait_until_none(client, output, "moving replicas away", replicas_left));
    if (stays) {
        co_return fail(Errc::kRetry, *stays);
    }
    co_return report_done(
        fmt::format("Node {0} is drained; `distkv cluster remove {0}` removes it.", id), output);
}

Task<Result<void>> cluster_undrain(const AdminClient& client, const ClusterOptions& options,
                                   const Output& output) {
    const admin::Changed done =
        CO_TRY(co_await client.ask(admin::kUndrainNode, {options.node.node}));
    co_return report_done(fmt::format("Node {} {}.", options.node.node,
                                      done.changed ? "stays, and gets its share of replicas again"
                                                   : "was not being drained"),
                          output);
}

Task<Result<void>> cluster_remove(const AdminClient& client, const ClusterOptions& options,
                                  const Output& output) {
    // A node that has just died counts as alive for a few seconds, and cannot be removed yet.
    for (const Stopwatch since; options.node.forced && since.elapsed() < 10s;) {
        const ClusterInfo status = CO_TRY(co_await client.ask(admin::kClusterStatus));
        if (const NodeInfo* node = find_node(status, options.node.node);
            node == nullptr || !node->up) {
            break;
        }
        co_await client.world().sleep_for(kPollClusterEvery);
    }
    const admin::Changed done = CO_TRY(co_await client.ask(admin::kRemoveNode, options.node));
    co_return report_done(fmt::format("Node {} {}.", options.node.node,
                                      done.changed ? "is removed" : "was already removed"),
                          output);
}

Task<Result<void>> cluster_move(const AdminClient& client, const ClusterOptions& options,
                                const Output& output) {
    const admin::MoveReplica& move = options.move;
    CO_TRY(co_await client.ask(admin::kMoveReplica, move));
    CO_TRY(co_await wait_until_none(client, output, "moving the replica",
                                    &ClusterInfo::changes_in_all));
    co_return report_done(fmt::format("Partition {} has moved from node {} to node {}.",
                                      move.partition, move.from, move.to),
                          output);
}

// Groups similar moves: a node that joins a large cluster causes thousands.
void print_moves(const admin::RebalancePlan& plan, const Output& output) {
    // The partitions of each kind of move.
    std::map<std::array<std::string, 4>, std::vector<std::uint64_t>> kinds;
    for (const auto& [what, moves] :
         {std::pair("replica", &plan.replicas), {"leader", &plan.leaders}}) {
        for (const admin::PlannedMove& move : *moves) {
            kinds[{what, shown(move.from), shown(move.to), shown(move.why)}].push_back(
                move.partition);
        }
    }
    if (kinds.empty()) {
        output.out << "Nothing needs to move.\n";
        return;
    }
    Table table({right("moves"), "of", right("from"), right("to"), "why", "partitions"});
    for (const auto& [kind, partitions] : kinds) {
        constexpr std::size_t kShown = 8;
        const std::string first =
            joined(partitions | std::views::take(kShown) |
                       std::views::transform([](std::uint64_t id) { return shown(id); }),
                   " ");
        table.row({shown(partitions.size()), kind[0], kind[1], kind[2], kind[3],
                   first + (partitions.size() > kShown ? " ..." : "")});
    }
    table.print(output);
}

// The cluster balances itself without being asked. This verb only shows the plan, and waits for its
// end.
Task<Result<void>> cluster_rebalance(const AdminClient& client, const ClusterOptions& options,
                                     const Output& output) {
    admin::RebalancePlan plan = CO_TRY(co_await client.ask(admin::kRebalancePlan));
    CO_TRY(show(plan, print_moves, output));
    const auto left = [&plan] { return plan.replicas.size() + plan.leaders.size(); };
    const std::uint64_t all = left();
    const Stopwatch since;
    Progress progress(output, "moving partitions", all);
    Trouble trouble(output);
    for (; !options.dry_run; co_await client.world().sleep_for(kPollClusterEvery)) {
        const ClusterInfo status = CO_TRY(co_await client.ask(admin::kClusterStatus));
        trouble.look(status, since.elapsed());
        plan = CO_TRY(co_await client.ask(admin::kRebalancePlan));
        if (left() == 0 && status.changes_in_all == 0) {
            break;
        }
        progress.show(all - std::min(all, left()), since.elapsed());
    }
    co_return Result<void>();
}

void add_leaving_verbs(AdminVerbs& verbs, ClusterOptions& options) {
    const auto of_node = [&options](Verb verb) {
        return verb.required({"node", "NODE"}, options.node.node.value,
                             "Its id, as `cluster status` shows it");
    };
    of_node(verbs.add("drain", "Move all replicas off a node", options, cluster_drain))
        .help(
            "The node goes on serving clients meanwhile. If its replicas have nowhere to go, this "
            "says why. `cluster remove` comes next.",
            {"3"});
    of_node(verbs.add("undrain", "Stop draining a node", options, cluster_undrain))
        .help("The node stays, and gets its share of replicas again.", {"3"});
    of_node(verbs.add("remove", "Remove a drained or dead node for good", options, cluster_remove))
        .flag("--dead", options.node.forced, "It will never return: rebuild its replicas")
        .help("Drain a living node first. A removed node cannot return with its old data.",
              {"3", "2 --dead"});
}

}  // namespace

void add_cluster_verbs(AdminVerbs& verbs) {
    auto& options =
        verbs.family<ClusterOptions>("cluster", "Show a running cluster, and manage its nodes",
                                     "Any node answers for the whole cluster. Long operations show "
                                     "their progress, and continue if you quit the command.",
                                     R"(Try:
  distkv cluster status                     is it healthy? If not, what should be done?
  distkv cluster status --at 10.0.0.1:8009  ask another node, at its HTTP port
  distkv cluster rebalance --dry-run        what would move, and why
  distkv cluster add --region eu-west --host 10.0.2.2 >node.toml
  distkv cluster drain 3                    then: distkv cluster remove 3, or undrain 3
  distkv cluster recover                    the majority is lost: what can be saved?
  distkv cluster remove 2 --dead            node 2 is lost for good)");
    verbs.add("status", "Show health, nodes, keyspaces and changes in progress", cluster_status)
        .help(
            "The first line is a verdict: healthy, or what is wrong and what to do. The exit code "
            "is 0 if the cluster is healthy, 3 if it is degraded, 4 if some keys cannot be "
            "written, and 1 if it could not be asked.",
            {"", "--at https://db.example.com:8009 --ca ca.pem"});
    verbs
        .add("audit", "Show the latest logins, refusals and acts at one node",
             showing(admin::kListAudit, print_audit))
        .help("Each node has an audit log of its own: who, from where, and what.",
              {"--at 10.0.0.2:8009"});
    verbs.add("add", "Print the settings of a new node, with a token to join", options, cluster_add)
        .required({"--region", "REGION"}, options.added.region, "The region of the new machine")
        .required({"--host", "HOST"}, options.added.host, "Its address or name")
        .option({"--hours", "N"}, options.hours, "The time that it has to join (default 1)",
                {1, admin::kTokenSecondsMax / 3600})
        .option({"--uses", "N"}, options.uses, "How many nodes the token admits (default 1)",
                {1, directory::kNodesMax})
        .help("Save them on the new machine as /etc/distkv/node.toml, and start its node.",
              {"--region eu-west --host 10.0.2.2"});
    add_leaving_verbs(verbs, options);
    add_heal_verb(verbs);
    add_nodes_verbs(verbs);
    verbs.add("move", "Move a replica of a partition to another node", options, cluster_move)
        .required({"--partition", "N"}, options.move.partition, "The partition")
        .option({"--from", "N"}, options.move.from.value, "The node that has it", {.min = 1})
        .required()
        .option({"--to", "N"}, options.move.to.value, "The node that gets it", {.min = 1})
        .required()
        .option({"--keyspace", "NAME"}, options.move.keyspace, "Its keyspace (default `default`)")
        .help(
            "Waits until the new replica has the data. The cluster balances itself, so this is "
            "rarely needed.",
            {"--keyspace shop --partition 5 --from 1 --to 4"});
    verbs.add("rebalance", "Wait until the cluster is balanced", options, cluster_rebalance)
        .flag("--dry-run", options.dry_run, "Only show what would move, and why")
        .help("The cluster balances itself. This shows what is left to move, and waits for it.",
              {"--dry-run", ""});
    verbs
        .add("recover", "Recover from the loss of most voters of the metadata group",
             options.confirm, cluster_recover)
        .option({"--confirm", "CODE"}, options.confirm,
                "The code of the plan; without it, the plan is only shown")
        .help(
            "The last resort, which may lose acknowledged writes. It asks all nodes, and shows a "
            "plan with a code. Nothing changes until you confirm that code.",
            {"--at 10.0.0.3:8009", "--at 10.0.0.3:8009 --confirm 2841190557"});
}

}  // namespace distkv::cli
