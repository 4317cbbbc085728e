// `distkv debug bundle`: gathers what a bug report needs into one tar file.
#include <filesystem>
#include <numeric>

#include "admin/api/cluster.h"
#include "base/version.h"
#include "cli/admin/verbs.h"
#include "cli/server/private_file.h"
#include "cli/text/format.h"
#include "cli/text/progress.h"
#include "world/scope.h"

namespace distkv::cli {

namespace {

struct BundleOptions {
    std::string file = "distkv-debug.tar";
};

struct BundlePart {
    const char* target;
    const char* file;
};
// Only routes that name no keys belong here. /v1/hot, /v1/conflicts and /v1/views do not.
constexpr BundlePart kPartsOfCluster[] = {{"/v1/keyspaces", "keyspaces.json"},
                                          {"/v1/regions", "regions.json"},
                                          {"/v1/lag", "lag.json"},
                                          {"/v1/failovers", "failovers.json"},
                                          {"/v1/cluster/plan", "plan.json"},
                                          {"/v1/requests?limit=200", "requests.json"}};
// Each node has its own view of the cluster, and of the other clocks.
constexpr BundlePart kPartsOfNode[] = {{"/health", "health.json"},
                                       {"/v1/debug", "node.json"},
                                       {"/v1/cluster", "cluster.json"},
                                       {"/metrics", "metrics.txt"}};

// A bundle must not hold keys or a user's code. Prefixes and tags are parts of keys, and the
// settings `merge` and `orphans` may hold a script.
bool is_private_setting(const std::string& name, const wire::Json& value) {
    const std::string text = admin::plain_text(value);
    return ((name == "prefix" || name == "tags") && !text.empty() && text != "none") ||
           ((name == "merge" || name == "orphans") && text.contains(':'));
}

wire::Json without_private_settings(const wire::Json& json) {
    if (json.items() != nullptr) {
        wire::Json::Array items = *json.items();
        std::ranges::transform(items, items.begin(), without_private_settings);
        return items;
    }
    if (json.members() == nullptr) {
        return json;
    }
    wire::Json::Object members = *json.members();
    for (auto& [name, value] : members) {
        value = is_private_setting(name, value) ? wire::Json("(withheld)")
                                                : without_private_settings(value);
    }
    return members;
}

// The ustar format of POSIX: a header of 512 bytes for each file, and two empty blocks at the end.
std::string tar_of(const std::map<std::string, std::string>& files, std::int64_t seconds) {
    constexpr std::size_t kBlock = 512;
    std::string tar;
    for (const auto& [name, text] : files) {
        std::string header(kBlock, '\0');
        const auto put = [&header](std::size_t at, const std::string& field) {
            header.replace(at, field.size(), field);
        };
        put(0, "distkv-debug/" + name);
        put(100, "0000600");
        put(108, "0000000");
        put(116, "0000000");
        put(124, fmt::format("{:011o}", text.size()));
        put(136, fmt::format("{:011o}", seconds));
        put(148, "        0");  // The checksum counts itself as spaces. Then "a regular file".
        put(257, "ustar");
        put(263, "00");
        put(148, fmt::format("{:06o}", std::accumulate(header.begin(), header.end(), 0)) + '\0');
        tar += header + text + std::string((kBlock - text.size() % kBlock) % kBlock, '\0');
    }
    return tar + std::string(2 * kBlock, '\0');
}

struct Bundle {
    // Asks one node for these parts. It gives up on a node that does not answer.
    Task<void> gather(std::string at, std::string folder, std::span<const BundlePart> parts) {
        for (const BundlePart& part : parts) {
            admin::HttpQuestion question{.endpoint = at, .target = part.target};
            const auto said = co_await client.send(std::move(question));
            if (!said && said.error().code != Errc::kInvalid) {
                missing.push_back(
                    fmt::format("{} did not answer: {}", folder, said.error().detail));
                break;
            }
            // A node that is not ready says why with 503.
            if (said && (said->status == 200 || part.file == std::string_view("health.json"))) {
                keep(folder, part.file, said->body);
            } else {
                missing.push_back(fmt::format("{} refused {}: {}", folder, part.target,
                                              said ? said->problem() : said.error().detail));
            }
        }
        ++done;
    }

    void keep(const std::string& folder, const std::string& file, const std::string& body) {
        if (file != "keyspaces.json" && file != "node.json") {
            files[folder + "/" + file] = body;
            return;
        }
        const wire::Json json = wire::parse_json(body).value_or(wire::Json());
        if (file == "keyspaces.json") {
            files[folder + "/" + file] = without_private_settings(json).line() + "\n";
            return;
        }
        for (const char* const name : {"version", "settings", "directory", "log"}) {
            if (const wire::Json* const lines = json.find(name)) {
                std::string& text = files[fmt::format("{}/{}.txt", folder, name)];
                for (const wire::Json& line :
                     lines->items() != nullptr ? *lines->items() : wire::Json::Array(1, *lines)) {
                    text += admin::plain_text(line) + "\n";
                }
            }
        }
    }

    const AdminClient& client;
    std::map<std::string, std::string> files = {};
    std::vector<std::string> missing = {};
    std::uint64_t done = 0;
};

Task<void> gather_bundle(Bundle& bundle, std::vector<admin::NodeInfo> nodes, const Output& output) {
    World& world = bundle.client.world();
    world::Scope asking(world.scheduler());
    asking.spawn("cluster", bundle.gather(bundle.client.at(), "cluster", kPartsOfCluster));
    if (nodes.empty()) {
        asking.spawn("node", bundle.gather(bundle.client.at(), "node", kPartsOfNode));
    }
    for (const admin::NodeInfo& node : nodes) {
        asking.spawn("node", bundle.gather(address_of(node.http), "node-" + to_string(node.node),
                                           kPartsOfNode));
    }
    const std::uint64_t total = 1 + std::max<std::size_t>(1, nodes.size());
    Progress progress(output, "reports", total);
    for (const MonoTime began = world.mono_now(); bundle.done < total;) {
        progress.show(bundle.done, world.mono_now() - began);
        co_await world.sleep_for(std::chrono::milliseconds(50));
    }
    co_await asking.join();
}

Task<Result<void>> make_bundle(const AdminClient& client, const BundleOptions& options,
                               const Output& output) {
    // A node that does not know its cluster still has a log to give.
    const admin::HttpCallResult status =
        CO_TRY(co_await client.send(admin::question_for(admin::kClusterStatus, {}, client.at())));
    Bundle bundle{client};
    co_await gather_bundle(
        bundle,
        admin::answer_in(admin::kClusterStatus, status).value_or(admin::ClusterInfo()).nodes,
        output);
    std::ranges::sort(bundle.missing);
    const WallTime now = client.world().wall_now();
    std::string missing;
    for (const std::string& line : bundle.missing) {
        missing += printable(line) + "\n";
    }
    bundle.files["summary.txt"] =
        fmt::format("Made by distkv {} at {}.\n{}", base::kVersion, time::to_string(now),
                    missing.empty() ? "Nothing is missing.\n" : missing);
    const std::string tar = tar_of(bundle.files, now.time_since_epoch() / std::chrono::seconds(1));
    CO_TRY(write_private(options.file, tar));
    if (!output.json && !missing.empty()) {
        output.out << output.paint(missing, Tone::kWarn);
    }
    co_return report(
        wire::Json::Object{{"file", options.file}, {"missing", admin::to_json(bundle.missing)}},
        fmt::format("Wrote {}: {}, {}. It names nodes, addresses and keyspaces, but no keys, "
                    "values or secrets.",
                    options.file, counted(bundle.files.size(), "file"), size_text(tar.size())),
        output);
}

}  // namespace

void add_debug_verbs(AdminVerbs& verbs) {
    auto& options =
        verbs.family<BundleOptions>("debug", "Gather what a bug report needs",
                                    "docs/operate/bug-reports.md says what a report should have.",
                                    "Try:\n  distkv debug bundle");
    verbs.add("bundle", "Write one tar file for a bug report", options, make_bundle)
        .help(
            "The bundle has the status, settings, metrics and recent log of each node that "
            "answers. It has no keys, values or secrets.",
            {"", "--out slow-failover.tar"})
        .option({"--out", "FILE"}, options.file, "A new file (default distkv-debug.tar)")
        .check([&options] {
            std::error_code ignored;
            return std::filesystem::exists(options.file, ignored)
                       ? fail(Errc::kInvalid,
                              options.file + " exists already; name a new file with --out")
                       : Result<void>();
        });
}

}  // namespace distkv::cli
