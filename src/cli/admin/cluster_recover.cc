#include "admin/http_call.h"
#include "base/crc32c.h"
#include "cli/admin/verbs.h"
#include "cli/text/format.h"
#include "cli/text/progress.h"
#include "directory/branch.h"
#include "node/recovery/recovery.h"
#include "world/scope.h"

namespace distkv::cli {

namespace {

constexpr Duration kRecoveredWithin = 90s;

using SurvivorStates =
    std::map<std::string, node::SurvivorState>;  // By the endpoint that answered.

// POST if there is a body, else GET.
Task<Result<Bytes>> ask_survivor(const AdminClient& client, std::string at, Bytes body) {
    const std::string method = body.empty() ? "GET" : "POST";
    const admin::HttpCallResult said = CO_TRY(co_await client.send({.endpoint = at,
                                                                    .method = method,
                                                                    .target = node::kRecoveryPath,
                                                                    .body = std::move(body)}));
    if (said.status != 200) {
        co_return fail(said.status >= 500 ? Errc::kRetry : Errc::kInvalid,
                       at + ": " + said.problem());
    }
    co_return said.body;
}

Task<Result<node::SurvivorState>> survivor_state_at(const AdminClient& client, std::string at) {
    const Bytes bytes = CO_TRY(co_await ask_survivor(client, std::move(at), {}));
    co_return node::decode_survivor_state(bytes);
}

// Asks every node that any answer names, because the directory of the first node may be old.
//
// It prints why a node counts as lost: a node with a wrong certificate is alive, and must not be
// removed by mistake. If a living node refuses the caller, the recovery ends, since that node may
// know that the caller's rights have been revoked.
Task<Result<SurvivorStates>> find_survivors(const AdminClient& client, const Output& output) {
    const std::string& first = client.at();
    const node::SurvivorState asked = CO_TRY(co_await survivor_state_at(client, first));
    SurvivorStates found{{first, asked}};
    std::set<std::string> tried{first, ""};
    std::string refusal;
    const auto ask = [&](std::string at, NodeId node) -> Task<void> {
        auto survivor = co_await survivor_state_at(client, at);
        if (!survivor && survivor.error().code == Errc::kInvalid &&
            co_await client.send({.endpoint = at, .target = "/health"})) {
            refusal = fmt::format(
                "node {} is alive, and refuses the request: {}. Log in as a user that every "
                "survivor knows, or stop that node",
                node, printable(survivor.error().detail));
        } else if (!survivor) {
            output.err << fmt::format("Node {} counts as lost: {}\n", node,
                                      printable(survivor.error().detail));
        } else if (survivor->node == node) {
            found.emplace(at, *std::move(survivor));
        }
    };
    for (std::size_t before = 0; std::exchange(before, found.size()) != found.size();) {
        world::Scope asking(client.world().scheduler());
        for (const auto& [at, survivor] : found) {
            for (const auto& [node, member] : survivor.directory.members) {
                const std::string& http = member.info.endpoints.http;
                if (node != asked.node && !member.is_removed() && tried.insert(http).second) {
                    asking.spawn("ask", ask(http, node));
                }
            }
        }
        co_await asking.join();
    }
    if (!refusal.empty()) {
        co_return fail(Errc::kInvalid, refusal);
    }
    co_return found;
}

// Returns the code for --confirm. It is a checksum of who survives and how far their directory
// reaches, so a plan that has changed since the operator read it is not run.
std::string confirmation_of(const node::Recovery& recovery) {
    std::string facts = fmt::format("{} {}", to_string(recovery.from), recovery.end.index);
    for (const auto& [node, member] : recovery.directory.members) {
        facts += member.is_removed() ? "" : " " + to_string(node);
    }
    return std::to_string(base::crc32c(facts));
}

// The groups that can serve after the recovery: homes that still have a majority, and other
// branches that have both a majority and a complete copy.
using Usable = std::set<GroupId>;
Usable usable_groups(const node::Recovery& recovery, const SurvivorStates& survivors) {
    Usable usable;
    for (const auto& [group, branch] : recovery.directory.branches) {
        const bool is_whole = std::ranges::any_of(
            survivors, [&](const auto& at) { return at.second.whole.contains(group); });
        const bool needs_no_copy = branch.is_sole_home();
        if (!directory::has_lost_majority(branch) && (needs_no_copy || is_whole)) {
            usable.insert(group);
        }
    }
    return usable;
}

struct NodeFate {
    NodeId node;
    std::string region;
    std::string http;
    bool survives = false;
    admin::Fields fields() {
        return {{"node", node}, {"region", region}, {"http", http}, {"survives", survives}};
    }
};

// How many partitions of a keyspace keep their home, get another one, or are lost.
struct KeyspaceFate {
    std::string name;
    std::uint64_t stay = 0;
    std::uint64_t fail_over = 0;
    std::uint64_t lost = 0;
    admin::Fields fields() {
        return {{"name", name}, {"stay", stay}, {"fail_over", fail_over}, {"lost", lost}};
    }
};

struct RecoveryPlan {
    std::vector<NodeFate> nodes;
    std::vector<KeyspaceFate> keyspaces;
    std::string confirm;
    admin::Fields fields() {
        return {{"nodes", nodes}, {"keyspaces", keyspaces}, {"confirm", confirm}};
    }
};

KeyspaceFate keyspace_fate(const directory::Contents& contents, const Usable& usable,
                           KeyspaceId id) {
    std::uint64_t stay = 0;
    std::set<SlotId> living;
    for (const auto& [group, branch] : contents.branches) {
        if (branch.keyspace == id && usable.contains(group)) {
            living.insert(branch.slots.from);
            stay += branch.is_home() ? 1 : 0;
        }
    }
    const directory::Keyspace& keyspace = contents.keyspaces.at(id);
    stay = keyspace.has_primary() ? stay : living.size();  // Each branch is a home.
    const std::uint64_t move = living.size() - stay;
    const std::uint64_t lost = keyspace.partitions - living.size();
    return {.name = keyspace.name, .stay = stay, .fail_over = move, .lost = lost};
}

RecoveryPlan plan_of(const node::Recovery& recovery, const Usable& usable) {
    const directory::Contents& contents = recovery.directory;
    RecoveryPlan plan{.confirm = confirmation_of(recovery)};
    for (const auto& [node, member] : contents.members) {
        plan.nodes.push_back({node, contents.cluster.regions.at(member.region).name,
                              member.info.endpoints.http, !member.is_removed()});
    }
    for (const auto& [id, keyspace] : contents.keyspaces) {
        if (keyspace.state == directory::KeyspaceState::kLive) {
            plan.keyspaces.push_back(keyspace_fate(contents, usable, id));
        }
    }
    return plan;
}

void print_recovery(const RecoveryPlan& plan, const Output& output) {
    output.out << "The metadata group has no majority. The survivors can restart as a cluster of "
                  "their own.\n\n";
    Table nodes({right("node"), "region", "HTTP", "fate"});
    for (const NodeFate& each : plan.nodes) {
        nodes.row(
            {shown(each.node), shown(each.region), shown(each.http),
             each.survives ? Cell("survives", Tone::kGood) : Cell("removed for good", Tone::kBad)});
    }
    nodes.print(output);
    output.out << "\n";
    Table keyspaces(
        {"keyspace", right("partitions that stay"), right("fail over"), right("are lost")});
    for (const KeyspaceFate& each : plan.keyspaces) {
        keyspaces.row(
            {shown(each.name), shown(each.stay), shown(each.fail_over), shown(each.lost)});
    }
    keyspaces.print(output);
    output.out << R"(
Writes and changes of the cluster that no survivor has received are lost, even acknowledged ones.
Lost partitions have no region with a majority and a complete copy; they cannot be written.
Session tokens become invalid.
Make sure that the other nodes are off and stay off: they would go on serving their own clients.

)";
}

// Sends the plan to the survivors. The one with the lowest id gets it first, so if two operators
// recover at once, that node refuses the second before any other is touched. The others get it at
// the same time, so that all branches are back when the new homes are chosen.
Task<Result<void>> hand_out(const AdminClient& client, const node::Recovery& recovery,
                            const SurvivorStates& survivors) {
    std::map<NodeId, std::string> waiting;
    for (const auto& [at, survivor] : survivors) {
        if (survivor.directory.cluster.id == recovery.from && recovery.keeps(survivor.node)) {
            waiting[survivor.node] = at;
        }
    }
    Result<void> outcome;
    const auto give = [&](std::string at) -> Task<void> {
        if (const auto taken = co_await ask_survivor(client, std::move(at), encode(recovery));
            !taken) {
            outcome = fail(
                taken.error().code,
                taken.error().detail + "; the recovery is not finished: run the command again");
        }
    };
    world::Scope others(client.world().scheduler());
    for (const auto& [node, at] : waiting) {
        if (node == waiting.begin()->first) {
            co_await give(at);
        } else if (outcome) {
            others.spawn("give", give(at));
        }
    }
    co_await others.join();
    co_return outcome;
}

// Whether the node is in the new cluster and hears all survivors, and no usable branch still
// follows a deposed home.
bool has_recovered(const node::Recovery& recovery, const Usable& usable,
                   const node::SurvivorState& now) {
    const auto& branches = now.directory.branches;
    return now.directory.cluster.id == recovery.directory.cluster.id &&
           std::ranges::all_of(now.directory.members,
                               [&](const auto& at) {
                                   return at.second.is_removed() || at.first == now.node ||
                                          now.hears.contains(at.first);
                               }) &&
           std::ranges::all_of(branches, [&](const auto& at) {
               const auto home = branches.find(at.second.follows);
               return home == branches.end() || home->second.deposed == directory::Deposed::kNo ||
                      !usable.contains(at.first);
           });
}

Task<Result<void>> await_recovery(const AdminClient& client, const node::Recovery& recovery,
                                  const Usable& usable, std::string at) {
    for (const Stopwatch since; since.elapsed() < kRecoveredWithin;) {
        if (const auto now = co_await survivor_state_at(client, at);
            now && has_recovered(recovery, usable, *now)) {
            co_return Result<void>();
        }
        co_await client.world().sleep_for(200ms);
    }
    co_return fail(Errc::kUnknown,
                   "the recovery goes on, but a node or a home is still missing; `distkv "
                   "cluster status` says more");
}

}  // namespace

Task<Result<void>> cluster_recover(const AdminClient& client, const std::string& confirm,
                                   const Output& output) {
    World& world = client.world();
    const SurvivorStates found = CO_TRY(co_await find_survivors(client, output));
    std::vector<node::SurvivorState> survivors;
    for (const auto& [at, survivor] : found) {
        survivors.insert(at == client.at() ? survivors.begin() : survivors.end(), survivor);
    }
    const node::Recovery recovery = CO_TRY(node::plan_recovery(
        std::move(survivors), {world.rng().next() | 1U}, Hlc::at(world.wall_now())));
    const std::string code = confirmation_of(recovery);
    if (!confirm.empty() && confirm != code) {
        co_return fail(
            Errc::kInvalid,
            "that is not the code of the present plan; read the plan again, without --confirm");
    }
    const Usable usable = usable_groups(recovery, found);
    CO_TRY(show(plan_of(recovery, usable), print_recovery, output));
    std::ostream& notes = output.json ? output.err : output.out;
    if (confirm.empty()) {
        notes << "This is only the plan. It cannot be undone once you run, with the same login:\n"
              << "  distkv cluster recover --at " << client.url() << " --confirm " << code << "\n";
        co_return Result<void>();
    }
    CO_TRY(co_await hand_out(client, recovery, found));
    notes << "The survivors restart. Lost homes fail over after that.\n" << std::flush;
    CO_TRY(co_await await_recovery(client, recovery, usable, client.at()));
    notes << "The cluster is recovered. `distkv cluster status` says what is left to do.\n";
    co_return Result<void>();
}

}  // namespace distkv::cli
