#include "cli/dev/news.h"

#include <map>
#include <optional>
#include <ostream>
#include <string>
#include <utility>

#include "cli/admin/asker.h"
#include "cli/json_members.h"
#include "cli/dev/planet.h"
#include "cli/text/table.h"
#include "world/scope.h"

namespace distkv::cli {

using base::Result;
using wire::Json;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kLookAtFaultsEvery = 100ms;
constexpr time::Duration kLookAtClusterEvery = 500ms;

struct Fact {
    std::string text;
    std::string when_gone = {};  // Empty: its end is no news.
};
using Facts = std::map<std::string, Fact>;  // By subject, which also orders the lines.

Facts facts_of(const DevFaults& faults) {
    Facts facts;
    for (const Json& fault : items_of(faults.json(), "faults")) {
        const std::string kind = text_of(fault, "fault");
        std::string regions;
        for (const Json& region : items_of(fault, "regions")) {
            regions += (regions.empty() ? "" : " and ") + *region.text();
        }
        facts[kind + regions] = {fault_text(fault),
                                 regions + (kind == "kill"   ? " starts again"
                                            : kind == "cut"  ? " hear each other again"
                                            : kind == "slow" ? " are as near as usual again"
                                                             : ": clocks are right again")};
    }
    return facts;
}

std::string failover_news(const Json& failover) {
    return "Keyspace " + text_of(failover, "keyspace") + " has failed over from " +
           text_of(failover, "from") + " to " + text_of(failover, "to") +
           (number_of(failover, "lossy") > 0 || text_of(failover, "unverified") == "true"
                ? ", and may have lost writes: see `distkv failover report`"
            : text_of(failover, "quorum_kept_until").empty()
                ? ", and lost nothing"
                : ", and lost nothing, unless written at the level quorum");
}

// Fails if the node reaches no majority of the directory: it would call all the others silent.
Task<Result<Facts>> facts_at(const Asker& asker) {
    const Json report = CO_TRY(co_await asker.ask("GET", "/v1/failovers"));
    if (!is_yes(report, "current")) {
        co_return base::fail(base::Errc::kRetry, "the node is cut off");
    }
    const Json keyspaces = CO_TRY(co_await asker.ask("GET", "/v1/keyspaces?rpo=false"));
    const Json regions = CO_TRY(co_await asker.ask("GET", "/v1/regions"));
    Facts facts;
    for (const Json& region : items_of(regions, "regions")) {
        const std::string name = text_of(region, "name");
        if (!is_yes(region, "healthy") && number_of(region, "nodes") > 0) {
            facts["1 " + name] = {name + " is silent", name + " is back"};
        }
    }
    for (const Json& each : items_of(keyspaces, "keyspaces")) {
        const std::string name = text_of(each, "name");
        const std::string standbys = list_of(each, "standbys");
        if (each.find("protection") != nullptr) {
            facts["3 " + name] = {"Keyspace " + name + ": " + text_of(each, "protection") +
                                      "; home " + text_of(each, "home") +
                                      (standbys.empty() ? "" : ", standby " + standbys),
                                  "Keyspace " + name + " is dropped"};
        }
    }
    for (const Json& each : items_of(report, "failovers")) {
        const std::string name = text_of(each, "keyspace");
        if (text_of(each, "state") == "finished") {
            facts["2 " + text_of(each, "id") + " " + name] = {failover_news(each)};
        }
    }
    co_return facts;
}

class News {
public:
    News(world::World& world, const Output& output) : world_(world), output_(output) {}

    Task<void> follow(const DevFaults& faults) {
        for (Facts known;; co_await world_.sleep_for(kLookAtFaultsEvery)) {
            tell(known, facts_of(faults));
        }
    }

    // Stays with one node as long as that knows the truth.
    Task<void> follow(const DevPlan& plan) {
        std::optional<Facts> known;
        for (std::size_t node = 0;; co_await world_.sleep_for(kLookAtClusterEvery)) {
            const Asker asker(world_, plan.nodes[node].advertise_http);
            Result<Facts> now = co_await facts_at(asker);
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
        output_.out << painted(moment.substr(moment.find('T') + 1, 8), Tone::kFaint,
                               output_.out_colours)
                    << "  " << printable(text) << "." << std::endl;
    }

    world::World& world_;
    const Output& output_;
};

}  // namespace

Result<void> tell_news(const DevPlan& plan, const DevFaults& faults, os::Together& together,
                       const Output& output) {
    const auto teller = TRY(os::Node::make(
        {.node = {1}, .grace = 0s, .together = &together, .log_level = base::LogLevel::kOff}));
    teller->start([&](world::World& world) -> Task<void> {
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
