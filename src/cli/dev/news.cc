#include "cli/dev/news.h"

#include <ostream>

#include "admin/api/keyspaces.h"
#include "cli/admin/admin_client.h"
#include "cli/dev/planet.h"
#include "cli/text/table.h"
#include "world/scope.h"

namespace distkv::cli {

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

    // Stays with one node as long as that knows the truth.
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
