#include "cli/dev/banner.h"

#include <filesystem>
#include <fstream>
#include <ostream>

#include "cli/text/number_text.h"
#include "cli/text/table.h"
#include "geo/geography.h"
#include "wire/json.h"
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
    std::vector<Column> columns{{"region"}, {"city"}, {"Redis clients"}, {"HTTP"}};
    for (const Settings* proxy : proxies) {
        columns.push_back({"to " + proxy->region, Align::kRight});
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

ReadyFile::ReadyFile(std::string path) : path_(std::move(path)) {
    remove();
}
ReadyFile::~ReadyFile() {
    remove();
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

}  // namespace distkv::cli
