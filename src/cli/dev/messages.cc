#include "cli/dev/messages.h"

#include <filesystem>
#include <fstream>

#include "admin/api/keyspaces.h"
#include "cli/admin/admin_client.h"
#include "cli/admin/verbs.h"
#include "cli/text/format.h"
#include "geo/geography.h"
#include "wire/json.h"
#include "world/scope.h"
#include "world/stream.h"

namespace distkv::cli {

using node::Settings;
using wire::Json;

namespace {

// The first node of each region.
std::vector<const Settings*> proxies_of(const std::vector<Settings>& nodes) {
    std::vector<const Settings*> proxies;
    for (const Settings& node : nodes) {
        const bool known = std::ranges::any_of(
            proxies, [&node](const Settings* proxy) { return proxy->region == node.region; });
        if (!known) {
            proxies.push_back(&node);
        }
    }
    return proxies;
}

void print_dev_regions(const DevPlan& plan, const std::vector<const Settings*>& proxies,
                       const Output& output) {
    std::vector<Column> columns{"region", "city", "Redis clients", "HTTP"};
    for (const Settings* proxy : proxies) {
        columns.push_back(right("to " + proxy->region));
    }
    Table table(std::move(columns));
    for (const Settings* proxy : proxies) {
        const auto here = geo::find_place(proxy->region);
        std::vector<Cell> cells{proxy->region, std::string(here ? here->city : ""),
                                proxy->advertise_resp, proxy->advertise_http};
        for (const Settings* other : proxies) {
            const double metres = geo::geodesic_metres(coordinates_of(plan, proxy->region),
                                                       coordinates_of(plan, other->region));
            std::string way = proxy != other ? kilometres(metres) : "";
            if (const auto took = round_trip(plan, proxy->region, other->region);
                took > Duration::zero()) {
                way += ", " + short_text(took);
            }
            cells.emplace_back(std::move(way));
        }
        table.row(std::move(cells));
    }
    table.print(output);
}

std::string redis_cli(const Settings& node) {
    const auto at = world::parse_endpoint(node.advertise_resp);
    const std::string host = at ? at->host : "";
    return fmt::format("redis-cli {}-p {}", host == "127.0.0.1" ? "" : "-h " + host + " ",
                       at ? at->port : 0);
}

struct Try {
    std::string command;
    std::string what;
};
void print_commands(const std::vector<Try>& all, const Output& output) {
    std::size_t longest = 0;
    for (const Try& each : all) {
        longest = std::max(longest, each.command.size());
    }
    output.out << "\nTry:\n";
    for (const auto& [command, what] : all) {
        output.out << "  " << command << std::string(longest - command.size() + 3, ' ') << "# "
                   << what << '\n';
    }
}

}  // namespace

void welcome(const DevPlan& plan, const std::string& data, Duration took, bool is_new,
             const Output& output) {
    const auto proxies = proxies_of(plan.nodes);
    const Settings& near = *proxies.front();
    const Settings& far = *proxies.back();
    const bool planet = proxies.size() > 1;
    const std::size_t each = plan.nodes.size() / proxies.size();
    output.out << (planet ? counted(proxies.size(), "region") : "A cluster")
               << (planet && each == 1 ? "" : " of " + counted(each, "node"))
               << (planet ? " are" : " is") << " ready after " << short_text(took) << ".\n\n";
    if (planet) {
        print_dev_regions(plan, proxies, output);
        output.out << "\nHTTP for all of them: " << plan.http
                   << "; X-Region says where a client is.\n"
                   << "The planet on a map: http://" << plan.http << '\n';
    } else {
        output.out << "Redis clients: " << near.advertise_resp
                   << " (that know Redis Cluster: " << near.advertise_cluster
                   << "), HTTP: " << plan.http
                   << (each > 1 ? "; single nodes are at the next ports" : "") << '\n';
    }
    output.out << "Data: " << data << '\n';
    if (is_new) {
        output.out << "The keyspace default keeps an hour of journal and history, unlike a "
                      "server's. Try `distkv feed`.\n";
    }
    if (is_new && planet) {
        output.out << "The keyspace " << kDevActiveKeyspace
                   << " is active: every region takes its writes.\n";
    }
    const std::string read = plan.http + "/read/greeting";
    if (planet) {
        const std::string from = "curl -H 'X-Region: " + far.region + "' ";
        print_commands({{redis_cli(near) + " set greeting hello", "a write in " + near.region},
                        {redis_cli(far) + " get greeting", "a read in " + far.region},
                        {"distkv cli --region " + far.region, "a shell there"},
                        {"distkv region status --at " + plan.http, "how far each region lags"},
                        {from + "'" + read + "?level=strong'", "a strong read from there"}},
                       output);
    } else {
        print_commands({{redis_cli(near) + " set greeting hello", "a write"},
                        {"curl " + read, "a read"},
                        {"distkv cli", "a shell"},
                        {"distkv cluster status --at " + plan.http, "which nodes are up"}},
                       output);
    }
    output.out << "\nControl-C ends it.\n" << std::flush;
}

void ReadyFile::remove() const {
    std::error_code ignored;
    if (!path_.empty()) {
        std::filesystem::remove(path_, ignored);
    }
}

// Renames a finished file into place, so that a waiting script never reads half of it.
Result<void> ReadyFile::write(const DevPlan& plan) const {
    if (path_.empty()) {
        return {};
    }
    Json::Array all;
    for (const Settings& node : plan.nodes) {
        all.emplace_back(Json::Object{
            {"region", node.region}, {"resp", node.advertise_resp}, {"http", node.advertise_http}});
    }
    const std::string unfinished = path_ + ".new";
    std::ofstream(unfinished)
        << Json(Json::Object{{"http", plan.http}, {"nodes", std::move(all)}}).line() << '\n';
    std::error_code error;
    std::filesystem::rename(unfinished, path_, error);
    if (error) {
        return fail(Errc::kInvalid, "--ready-file: cannot write " + path_ + ": " + error.message() +
                                        "; use a file in a directory that exists");
    }
    return {};
}

namespace {

constexpr Duration kLookAtFaultsEvery = 100ms;
constexpr Duration kLookAtClusterEvery = 500ms;

struct Fact {
    std::string text;
    std::string when_gone = {};  // Empty: its end is no news.
};
using Facts = std::map<std::string, Fact>;  // By subject, which also orders the lines.

Facts facts_of(const DevFaults& faults) {
    Facts facts;
    for (const Fault& fault : faults.current().faults) {
        facts[fault.fault + shown(fault.regions)] = {fault_text(fault), healed_text(fault)};
    }
    return facts;
}

std::string failover_news(const admin::FailoverInfo& failover) {
    if (failover.lossy > 0 && failover.to == failover.from) {
        return fmt::format("Keyspace {} has lost writes to an old disk: see `distkv orphans list`",
                           failover.keyspace);
    }
    return fmt::format("Keyspace {} has failed over from {} to {}, and {}", failover.keyspace,
                       failover.from, shown(failover.to),
                       failover.lossy > 0 || failover.unverified
                           ? "may have lost writes: see `distkv failover report`"
                       : failover.quorum_kept_until
                           ? "lost nothing, unless written at the level quorum"
                           : "lost nothing");
}

// Fails if the node reaches no majority of the directory: it would call all the others silent.
Task<Result<Facts>> facts_at(const AdminClient& client) {
    const auto failovers = CO_TRY(co_await client.ask(admin::kListFailovers));
    if (!failovers.current) {
        co_return fail(Errc::kRetry, "the node is cut off");
    }
    const auto keyspaces = CO_TRY(co_await client.ask(admin::kListKeyspaces, {.rpo = false}));
    const auto regions = CO_TRY(co_await client.ask(admin::kListRegions));
    Facts facts;
    for (const admin::RegionInfo& region : regions.regions) {
        if (!region.healthy && region.nodes > 0) {
            facts["1 " + region.name] = {region.name + " is silent", region.name + " is back"};
        }
    }
    for (const admin::KeyspaceInfo& each : keyspaces.keyspaces) {
        if (each.safety) {
            const std::string standbys = shown(each.safety->standbys);
            facts["3 " + each.name] = {
                fmt::format("Keyspace {}: {}; home {}{}", each.name, shown(each.safety->state),
                            shown(each.home), standbys.empty() ? "" : ", standby " + standbys),
                "Keyspace " + each.name + " is dropped or renamed"};
        }
    }
    for (const admin::FailoverInfo& each : failovers.failovers) {
        if (each.state == admin::FailoverState::kFinished) {
            facts[fmt::format("2 {} {}", each.id, each.keyspace)] = {failover_news(each)};
        }
    }
    co_return facts;
}

class News {
public:
    News(World& world, const Output& output) : world_(world), output_(output) {}

    Task<void> follow(const DevFaults& faults) {
        for (Facts known;; co_await world_.sleep_for(kLookAtFaultsEvery)) {
            tell(known, facts_of(faults));
        }
    }

    // Asks the same node for as long as it answers and reaches a majority of the directory, and
    // then moves on to the next. The first answer is not printed, since it is no change.
    Task<void> follow(const DevPlan& plan) {
        std::optional<Facts> known;
        for (std::size_t node = 0;; co_await world_.sleep_for(kLookAtClusterEvery)) {
            const AdminClient client(world_, plan.nodes[node].advertise_http);
            Result<Facts> now = co_await facts_at(client);
            if (!now) {
                node = (node + 1) % plan.nodes.size();
            } else if (known) {
                tell(*known, *std::move(now));
            } else {
                known = *std::move(now);
            }
        }
    }

private:
    void tell(Facts& known, Facts now) const {
        for (const auto& [subject, fact] : known) {
            if (!now.contains(subject) && !fact.when_gone.empty()) {
                print(fact.when_gone);
            }
        }
        for (const auto& [subject, fact] : now) {
            if (!known.contains(subject) || known.at(subject).text != fact.text) {
                print(fact.text);
            }
        }
        known = std::move(now);
    }

    void print(const std::string& text) const {
        const std::string moment = time::to_string(world_.wall_now());
        output_.out << output_.paint(moment.substr(moment.find('T') + 1, 8), Tone::kFaint) << "  "
                    << printable(text) << "." << std::endl;
    }

    World& world_;
    const Output& output_;
};

}  // namespace

Result<void> tell_news(const DevPlan& plan, const DevFaults& faults, os::StopGroup& together,
                       const Output& output) {
    const auto teller = TRY(os::Node::make(
        {.node = {1}, .grace = 0s, .together = &together, .log_level = base::LogLevel::kOff}));
    teller->start([&](World& world) -> Task<void> {
        News news(world, output);
        world::Scope following(world.scheduler());
        following.spawn("faults", news.follow(faults));
        following.spawn("cluster", news.follow(plan));
        co_await following.join();
    });
    teller->join();
    return {};
}

}  // namespace distkv::cli
