// `distkv cluster heal`: shows, sets and pauses what the cluster does about silent nodes.
#include <ostream>

#include "admin/api/cluster.h"
#include "admin/keyspaces/history_text.h"
#include "cli/admin/verbs.h"
#include "directory/contents.h"

namespace distkv::cli {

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
