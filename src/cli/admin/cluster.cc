#include "cli/admin/cluster.h"

#include <algorithm>
#include <functional>
#include <map>
#include <ostream>
#include <utility>
#include <vector>

#include "cli/admin/asker.h"
#include "cli/json_members.h"
#include "cli/text/number_text.h"
#include "cli/text/progress.h"
#include "cli/text/stopwatch.h"
#include "cli/text/table.h"

namespace distkv::cli {

using base::Errc;
using base::Result;
using wire::Json;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kPatience = 10s;
constexpr time::Duration kPoll = 300ms;

// A node that others still hear is not gone; only a link is.
Cell state_cell(const Json& node) {
    if (is_yes(node, "disk_hangs")) {
        return {"disk hangs", Tone::kBad};
    }
    if (!is_yes(node, "up")) {
        return {items_of(node, "heard_by").empty() ? "silent" : "cut off from here", Tone::kBad};
    }
    if (is_yes(node, "disk_is_full")) {
        return {"disk full", Tone::kBad};
    }
    const std::string state = text_of(node, "state");
    return {state, state == "active" ? Tone::kGood : Tone::kWarn};
}

std::string last_heard(const Json& node) {
    constexpr time::Duration kNow = 2s;
    if (node.find("heard_ms_ago") == nullptr) {
        return is_yes(node, "up") ? "it answers" : "never";
    }
    const time::Duration ago = std::chrono::milliseconds(number_of(node, "heard_ms_ago"));
    return ago < kNow ? "now" : short_text(ago / 1s * 1s) + " ago";
}

Cell disk_cell(const Json& node) {
    if (node.find("disk_free_bytes") == nullptr) {
        return "";
    }
    return {size_text(number_of(node, "disk_used_bytes")) + ", " +
                size_text(number_of(node, "disk_free_bytes")) + " free",
            is_yes(node, "disk_is_short") ? Tone::kBad : Tone::kPlain};
}

void print_nodes(const Json& status, const Output& output) {
    Table table({{"node", Align::kRight},
                 {"state"},
                 {"region"},
                 {"replicas", Align::kRight},
                 {"coming", Align::kRight},
                 {"leaving", Align::kRight},
                 {"leads", Align::kRight},
                 {"last heard"},
                 {"disk"},
                 {"Redis clients"},
                 {"HTTP"},
                 {"rack"},
                 {"directory"},
                 {"clock"}});
    for (const Json& node : items_of(status, "nodes")) {
        table.row({text_of(node, "node"), state_cell(node), printable(text_of(node, "region")),
                   text_of(node, "weight") == "0" ? "no data" : text_of(node, "replicas"),
                   text_of(node, "coming"), text_of(node, "leaving"), text_of(node, "leads"),
                   last_heard(node), disk_cell(node), printable(text_of(node, "resp")),
                   printable(text_of(node, "http")), printable(text_of(node, "rack")),
                   is_yes(node, "directory_voter") ? "votes" : "",
                   is_yes(node, "clock_is_off") ? Cell("off", Tone::kBad) : Cell("")});
    }
    table.print(output.out, output.out_colours);
}

void print_keyspaces(const Json& status, const Output& output) {
    Table table({{"keyspace"},
                 {"regions"},
                 {"partitions", Align::kRight},
                 {"replication", Align::kRight},
                 {"history", Align::kRight},
                 {"moving", Align::kRight},
                 {"short of replicas", Align::kRight},
                 {"without majority", Align::kRight}});
    for (const Json& keyspace : items_of(status, "keyspaces")) {
        const auto bad = [&](std::string_view name) {
            return Cell(text_of(keyspace, name),
                        number_of(keyspace, name) > 0 ? Tone::kBad : Tone::kPlain);
        };
        const bool drops = text_of(keyspace, "state") == "dropping";
        table.row({printable(text_of(keyspace, "name")) + (drops ? " (being dropped)" : ""),
                   printable(list_of(keyspace, "regions")), text_of(keyspace, "partitions"),
                   text_of(keyspace, "replication"), text_of(keyspace, "history"),
                   text_of(keyspace, "changing"), bad("short_of_replicas"), bad("lost_majority")});
    }
    table.print(output.out, output.out_colours);
}

void print_status(const Json& status, const Output& output) {
    const Json& cluster = *status.find("cluster");
    output.out << painted(printable(text_of(status, "verdict")),
                          is_yes(status, "healthy") ? Tone::kGood : Tone::kBad, output.out_colours)
               << "\n\nCluster " << printable(text_of(cluster, "name")) << ", feature level "
               << text_of(cluster, "feature_level") << "\n";
    for (const Json& node : items_of(cluster, "held_back_by")) {
        output.out << "Node " << node.line() << " knows no higher level, and others do.\n";
    }
    output.out << "\n";
    print_nodes(status, output);
    output.out << "\n";
    print_keyspaces(status, output);
    for (const Json& hot : items_of(status, "hot")) {
        output.out << "\nHot: partition " << text_of(hot, "partition") << " of keyspace "
                   << text_of(hot, "keyspace") << ", " << text_of(hot, "requests_per_s")
                   << " requests a second\n";
    }
}

bool is_at_rest(const Json& status) {
    return number_of(status, "changes_in_all") == 0;
}

std::optional<Json> find_node(const Json& status, std::uint64_t number) {
    for (const Json& node : items_of(status, "nodes")) {
        if (number_of(node, "node") == number) {
            return node;
        }
    }
    return std::nullopt;
}

// Prints what is wrong with the cluster, once it has lasted a while: it may be the reason why the
// user is waiting.
class Trouble {
public:
    explicit Trouble(const Output& output) : output_(output) {}

    void look(const Json& status, time::Duration now) {
        const std::string verdict = is_yes(status, "healthy") ? "" : text_of(status, "verdict");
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
    static constexpr time::Duration kLasts = 5s;

    const Output& output_;
    std::string verdict_;
    time::Duration since_{};
    bool told_ = false;
};

// Polls until `left` says 0; its first answer is what the progress counts from.
Task<Result<void>> wait_until_none(const Asker& asker, const Output& output, std::string what,
                                   std::function<std::uint64_t(const Json&)> left) {
    const Stopwatch since;
    std::optional<Progress> progress;
    std::uint64_t most = 0;
    Trouble trouble(output);
    for (;;) {
        const Json status = CO_TRY(co_await asker.status());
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
        co_await asker.world().sleep_for(kPoll);
    }
}

// Reports what was done, as text or as JSON.
void tell(const ClusterQuestion& question, const Output& output, const std::string& what) {
    if (question.json) {
        output.out << Json(Json::Object{{"done", what}}).line() << "\n";
    } else {
        output.out << what << "\n";
    }
}

std::string node_path(const ClusterQuestion& question) {
    return "/v1/cluster/nodes/" + std::to_string(question.node);
}

}  // namespace

Exit run_cluster_status(const ClusterQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const Json status = CO_TRY(co_await asker.status());
        if (question.json) {
            output.out << status.line() << "\n";
        } else {
            print_status(status, output);
        }
        co_return Result<void>();
    });
}

Exit run_cluster_add(const ClusterQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const Json before = CO_TRY(co_await asker.status());
        const std::size_t nodes = items_of(before, "nodes").size();
        (question.json ? output.err : output.out)
            << "On the new machine, write node.toml:\n\n"
            << "  [node]\n  data = \"/var/lib/distkv\"\n\n"
            << "  [cluster]\n  join = [\"" << question.at << "\"]\n"
            << "  secret_file = \"...\"   # if the cluster has one\n\n"
            << "and start it: distkv server --config node.toml\n\n"
            << "Waiting for it; Control-C ends only the waiting.\n"
            << std::flush;
        CO_TRY(co_await wait_until_none(asker, output, "waiting for a new node",
                                        [nodes](const Json& status) -> std::uint64_t {
                                            return items_of(status, "nodes").size() > nodes ? 0 : 1;
                                        }));
        co_await asker.world().sleep_for(2s);  // Until its share has been planned.
        CO_TRY(co_await wait_until_none(
            asker, output, "partitions move to it",
            [](const Json& status) { return number_of(status, "changes_in_all"); }));
        tell(question, output, "It has its share.");
        co_return Result<void>();
    });
}

Exit run_cluster_drain(const ClusterQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        CO_TRY(co_await asker.ask("POST", node_path(question) + "/drain"));
        std::string stays;
        CO_TRY(co_await wait_until_none(
            asker, output, "replicas move away", [&](const Json& status) -> std::uint64_t {
                const auto node = find_node(status, question.node);
                stays = node ? text_of(*node, "stays_because") : "";
                return node && stays.empty()
                           ? number_of(*node, "replicas") + number_of(*node, "leaving")
                           : 0;
            }));
        if (!stays.empty()) {
            co_return base::fail(Errc::kRetry, stays);
        }
        const std::string node = std::to_string(question.node);
        tell(question, output,
             "Node " + node + " holds nothing any more; `distkv cluster remove " + node +
                 "` takes it out.");
        co_return Result<void>();
    });
}

Exit run_cluster_undrain(const ClusterQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const Json done = CO_TRY(co_await asker.ask("POST", node_path(question) + "/undrain"));
        tell(question, output,
             "Node " + std::to_string(question.node) +
                 (is_yes(done, "changed") ? " stays, and is given its share again."
                                          : " was not being drained."));
        co_return Result<void>();
    });
}

Exit run_cluster_remove(const ClusterQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        // A node that has just died counts as alive for a few seconds, and cannot be removed yet.
        const Stopwatch since;
        while (question.dead && since.elapsed() < kPatience) {
            const auto node = find_node(CO_TRY(co_await asker.status()), question.node);
            if (!node || !is_yes(*node, "up")) {
                break;
            }
            co_await asker.world().sleep_for(kPoll);
        }
        const Json done = CO_TRY(co_await asker.ask(
            "DELETE", node_path(question) + (question.dead ? "?forced=true" : "")));
        tell(
            question, output,
            "Node " + std::to_string(question.node) +
                (is_yes(done, "changed") ? " is no member any more." : " was no member any more."));
        co_return Result<void>();
    });
}

Exit run_cluster_move(const ClusterQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const Json body = Json::Object{{"keyspace", question.keyspace},
                                       {"partition", question.partition},
                                       {"from", question.from},
                                       {"to", question.to}};
        CO_TRY(co_await asker.ask("POST", "/v1/cluster/moves", body.line()));
        CO_TRY(co_await wait_until_none(asker, output, "the replica moves", [](const Json& status) {
            return number_of(status, "changes_in_all");
        }));
        tell(question, output,
             "Partition " + std::to_string(question.partition) + " has moved from node " +
                 std::to_string(question.from) + " to node " + std::to_string(question.to) + ".");
        co_return Result<void>();
    });
}

namespace {

// Groups similar moves: a node that joins a large cluster causes thousands.
struct Moves {
    std::string what;
    std::string from;
    std::string to;
    std::string why;
    auto operator<=>(const Moves&) const = default;
};

void print_plan(const Json& plan, const Output& output) {
    std::map<Moves, std::vector<std::string>> kinds;  // And their partitions.
    for (const char* what : {"replicas", "leaders"}) {
        for (const Json& move : items_of(plan, what)) {
            kinds[{.what = what == std::string_view("replicas") ? "replica" : "leader",
                   .from = text_of(move, "from"),
                   .to = text_of(move, "to"),
                   .why = text_of(move, "why")}]
                .push_back(text_of(move, "partition"));
        }
    }
    if (kinds.empty()) {
        output.out << "Nothing needs to move.\n";
        return;
    }
    Table table({{"moves", Align::kRight},
                 {"of"},
                 {"from", Align::kRight},
                 {"to", Align::kRight},
                 {"why"},
                 {"partitions"}});
    for (const auto& [moves, partitions] : kinds) {
        constexpr std::size_t kShown = 8;
        std::string shown;
        for (std::size_t i = 0; i < std::min(partitions.size(), kShown); ++i) {
            shown += (i == 0 ? "" : " ") + partitions[i];
        }
        table.row({std::to_string(partitions.size()), moves.what, moves.from, moves.to,
                   printable(moves.why), shown + (partitions.size() > kShown ? " ..." : "")});
    }
    table.print(output.out, output.out_colours);
}

}  // namespace

// The cluster balances itself: this only shows it, and waits.
Exit run_cluster_rebalance(const ClusterQuestion& question, const Output& output) {
    return converse(question.at, output, [&](const Asker& asker) -> Task<Result<void>> {
        const auto left_of = [](const Json& plan) {
            return items_of(plan, "replicas").size() + items_of(plan, "leaders").size();
        };
        Json plan = CO_TRY(co_await asker.ask("GET", "/v1/cluster/plan"));
        if (question.json) {
            output.out << plan.line() << "\n";
        } else {
            print_plan(plan, output);
        }
        const Stopwatch since;
        Progress progress(output, "partitions move", left_of(plan));
        const std::uint64_t all = left_of(plan);
        Trouble trouble(output);
        while (!question.dry_run) {
            const Json status = CO_TRY(co_await asker.status());
            trouble.look(status, since.elapsed());
            plan = CO_TRY(co_await asker.ask("GET", "/v1/cluster/plan"));
            if (left_of(plan) == 0 && is_at_rest(status)) {
                break;
            }
            progress.show(all - std::min<std::uint64_t>(all, left_of(plan)), since.elapsed());
            co_await asker.world().sleep_for(kPoll);
        }
        co_return Result<void>();
    });
}

}  // namespace distkv::cli
