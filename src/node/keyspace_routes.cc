#include "node/keyspace_routes.h"

#include <algorithm>
#include <utility>

#include "directory/overview.h"
#include "directory/region_names.h"
#include "http/problem.h"
#include "node/history_text.h"
#include "node/less_protection.h"
#include "node/new_keyspace.h"
#include "node/protection_words.h"
#include "service/database.h"

namespace distkv::node {

using base::Errc;
using base::fail;
using base::Result;
using directory::Command;
using directory::KeyspaceId;
using directory::RegionId;
using directory::State;
using http::HttpReply;
using http::HttpRoute;
using http::HttpTurn;
using wire::Json;
using world::Task;

namespace {

constexpr std::size_t kNameSegment = 2;  // /v1/keyspaces/{name}

// The timeout for counting keys; after it the answer comes without their number.
constexpr time::Duration kCountFor = std::chrono::seconds(1);

// ---- Describing keyspaces

Json names_of(const State& state, const std::vector<RegionId>& regions) {
    Json::Array names;
    for (const RegionId region : regions) {
        names.emplace_back(state.cluster().regions.at(region).name);
    }
    return names;
}

// Counts the partitions whose home is still moving to the first region.
std::uint64_t moving_of(const State& state, KeyspaceId id) {
    const std::vector<directory::GroupId> homes = state.branches_in(id);
    return static_cast<std::uint64_t>(
        std::ranges::count_if(homes, [&state](directory::GroupId home) {
            const directory::Branch& branch = *state.find(home);
            const auto& regions = state.find(branch.keyspace)->regions;
            return !regions.empty() && regions.front() != branch.region;
        }));
}

// The quorums in the home region. A strong read asks only the leader, which holds a lease.
Json quorums_of(const State& state, const std::vector<directory::GroupId>& homes) {
    if (homes.empty()) {
        return {};
    }
    const std::uint64_t replicas = state.replicas_wanted(*state.find(homes.front()));
    return Json::Object{{"n", replicas}, {"r", std::uint64_t{1}}, {"w", replicas / 2 + 1}};
}

// Other nodes are asked only if a keyspace in several regions lacks a standby.
Task<RegionReports> reports_for_rpo(RegionWatch& watch, time::Budget budget) {
    const Safety safety = watch.safety();
    for (const auto& [id, keyspace] : safety.state.contents().keyspaces) {
        if (keyspace.regions.size() > 1 && safety.state_of(id) != SafetyState::kProtected) {
            co_return co_await watch.ask_for_rpo(budget);
        }
    }
    co_return RegionReports();
}

Json::Object keyspace_json(const Safety& safety, KeyspaceId id, const RegionReports& reports) {
    const State& state = safety.state;
    const directory::Keyspace& keyspace = *state.find(id);
    const bool has_home = !keyspace.regions.empty();
    Json::Object told{
        {"name", keyspace.name},
        {"state", directory::name_of(keyspace.state)},
        {"mode", has_home ? Json("primary") : Json()},
        {"home", has_home ? Json(state.cluster().regions.at(actual_home(state, id)).name) : Json()},
        {"moving", moving_of(state, id)},
        {"regions", names_of(state, keyspace.regions)},
        {"spreads", keyspace.spreads},
        {"paused", names_of(state, keyspace.paused)},
        {"partitions", keyspace.partitions},
        {"replication", keyspace.replication_factor},
        {"history", history_text(keyspace.history_ms)},
        {"level", model::name_of(keyspace.level)},
        {"maxmemory", keyspace.limit.bytes},
        {"maxmemory-policy", model::name_of(keyspace.limit.eviction)}};
    std::ranges::move(protection_json(state, keyspace.protection), std::back_inserter(told));
    const std::vector<directory::GroupId> homes = state.branches_in(id);
    told.emplace_back("quorums", quorums_of(state, homes));
    if (has_safety(keyspace)) {
        told.emplace_back("protection", kSafetyNames.at(std::to_underlying(safety.state_of(id))));
        told.emplace_back("standbys", names_of(state, safety.standbys_of(id)));
        safety.rpo_of(homes, reports).add_to(told);
    }
    return told;
}

HttpReply say(Json json) {
    return http::http_json(json.line() + "\n");
}

Task<HttpReply> describe(const KeyspaceRouteParts& parts, const HttpTurn& turn) {
    const State& state = parts.directory.state();
    const auto id = find_keyspace(state, turn.target.segments.at(kNameSegment));
    if (!id) {
        co_return http::http_problem(id.error(), false);
    }
    const time::MonoTime now = parts.clock.read_clocks().mono;
    const model::Context context{
        .keyspace = *id,
        .budget = time::Budget::starting(now, std::min(kCountFor, turn.budget.left(now)))};
    const auto keys = co_await parts.coordinator.count_keys(context);
    const RegionReports reports = co_await reports_for_rpo(parts.watch, turn.budget);
    if (state.find(*id) == nullptr) {
        co_return http::http_problem(http::Problem::kNoSuchKeyspace, "it has been dropped");
    }
    Json::Object told = keyspace_json(parts.watch.safety(), *id, reports);
    told.emplace_back("keys", keys ? Json(keys->keys) : Json());
    told.emplace_back("bytes", keys ? Json(keys->usage.bytes) : Json());
    told.emplace_back("evicted", keys ? Json(keys->usage.evicted) : Json());
    co_return say(std::move(told));
}

// ---- Changing keyspaces

// {"regions":["us-east","eu-west"],"home":"us-east"}; the home is the first, or is named. Returns
// an empty list if the body names none.
Result<std::vector<RegionId>> regions_in(const State& state, const Json& body) {
    std::vector<RegionId> regions;
    if (const Json* const names = body.find("regions")) {
        if (names->items() == nullptr || names->items()->empty()) {
            return fail(Errc::kInvalid, "regions: a list of names is needed, the home first");
        }
        for (const Json& name : *names->items()) {
            if (name.text() == nullptr) {
                return fail(Errc::kInvalid, "regions: each is named by a text");
            }
            regions.push_back(TRY(directory::find_region(state, *name.text())));
        }
    }
    if (body.find("home") == nullptr) {
        return regions;
    }
    const RegionId home = TRY(directory::find_region(state, TRY(text_in(body, "home"))));
    if (regions.empty()) {
        regions.push_back(home);
    }
    const auto place = std::ranges::find(regions, home);
    if (place == regions.end()) {
        return fail(Errc::kInvalid, "home: it must be one of the regions");
    }
    std::rotate(regions.begin(), place, place + 1);
    return regions;
}

Result<void> check_mode(const Json& body) {
    const std::string mode = body.find("mode") == nullptr ? "primary" : TRY(text_in(body, "mode"));
    constexpr const char* kLater[] = {"global", "active", "pinned"};
    if (mode == "async" || mode == "semi-sync" || mode == "sync") {
        return fail(Errc::kInvalid, "mode: '" + mode + "' is a value of 'acknowledge'");
    }
    if (mode == "primary") {
        return {};
    }
    return fail(
        Errc::kInvalid,
        "mode: '" + mode.substr(0, 64) + "' " +
            (std::ranges::find(kLater, mode) != std::end(kLater) ? "comes later" : "is not known") +
            "; there is 'primary': one region takes the writes, the others follow");
}

// {"maxmemory":"1gb","maxmemory-policy":"allkeys-lru"}; a member that is left out stays as it is.
Result<model::MemoryLimit> limit_in(const Json& body, model::MemoryLimit limit) {
    const Json* const size = body.find("maxmemory");
    if (size != nullptr && size->text() != nullptr) {
        const auto bytes = model::parse_memory(*size->text());
        if (!bytes) {
            return fail(Errc::kInvalid, "maxmemory: a size like 100mb or 2gb is needed, or 0");
        }
        limit.bytes = *bytes;
    } else {
        limit.bytes = TRY(number_in(body, "maxmemory", limit.bytes));
    }
    if (body.find("maxmemory-policy") != nullptr) {
        const auto eviction = model::parse_eviction(TRY(text_in(body, "maxmemory-policy")));
        if (!eviction) {
            return fail(Errc::kInvalid, "maxmemory-policy: " + eviction.error().detail);
        }
        limit.eviction = *eviction;
    }
    return limit;
}

// {"name":"shop","partitions":64,"replication":3,"history":"24h","regions":["us-east"]}
Result<Command> create(const KeyspaceRouteParts& parts, const Json& body) {
    std::vector<std::string> names{"name",      "partitions",      "replication", "history",
                                   "level",     "regions",         "home",        "mode",
                                   "maxmemory", "maxmemory-policy"};
    std::ranges::transform(kProtectionSettings, std::back_inserter(names),
                           &ProtectionSetting::name);
    TRY(check_names(body, names));
    TRY(check_mode(body));
    NewKeyspace wanted{.name = TRY(text_in(body, "name")),
                       .regions = TRY(regions_in(parts.directory.state(), body))};
    if (body.find("regions") == nullptr && !wanted.regions.empty()) {
        wanted.home = std::exchange(wanted.regions, {}).front();  // Only the home is named.
    }
    if (body.find("history") != nullptr) {
        wanted.history_ms = TRY(parse_history(TRY(text_in(body, "history"))));
    }
    if (body.find("level") != nullptr) {
        wanted.level = TRY(model::parse_level(TRY(text_in(body, "level"))));
    }
    const auto is_digit = [](char each) { return each >= '0' && each <= '9'; };
    if (!wanted.name.empty() && std::ranges::all_of(wanted.name, is_digit)) {
        return fail(Errc::kInvalid, "name: a bare number is what Redis clients call a database");
    }
    if (wanted.name.starts_with("_orphans.")) {
        return fail(Errc::kInvalid, "name: '_orphans.' begins only the names of lists of orphans");
    }
    const bool is_database = service::database_named(wanted.name).value_or(0) != 0;
    wanted.partitions = TRY(number_in(body, "partitions", is_database ? 1 : wanted.partitions));
    if (is_database && wanted.partitions != 1) {
        return fail(Errc::kInvalid, "partitions: '" + wanted.name +
                                        "' is a database of Redis clients, which has one");
    }
    wanted.replication = TRY(number_in(body, "replication", wanted.replication));
    directory::CreateKeyspace command =
        TRY(planned(std::move(wanted), parts.clock, parts.directory.state(), parts.probes));
    command.protection = TRY(protection_in(parts.directory.state(), body, {}));
    command.limit = TRY(limit_in(body, {}));
    TRY(check_sync(command.protection, command.regions.size()));
    return command;
}

// Answers when the keyspace is protected.
Task<HttpReply> make_keyspace(const ClusterChange& change, const KeyspaceRouteParts& parts,
                              const HttpTurn& turn) {
    std::string name;
    const auto make = change.handler_for([&](const HttpTurn&, const Json& body) {
        name = text_in(body, "name").value_or("");
        return create(parts, body);
    });
    HttpReply reply = co_await make(turn);
    if (reply.status == 200) {
        co_await await_standbys(parts.world, change.state(), parts.probes, name, turn.budget);
    }
    co_return reply;
}

// Refuses a change that lowers the protection of a keyspace, unless the request has ?forced=true.
Task<HttpReply> change_with_consent(const ClusterChange& change, ClusterChange::Describe describe,
                                    const HttpTurn& turn) {
    std::string lost;
    const auto make = change.handler_for([&](const HttpTurn&, const Json& body) -> Result<Command> {
        Command command = TRY(describe(turn, body));
        const bool is_forced = turn.target.find("forced") == "true";
        lost = is_forced ? "" : protection_lost_by(change.state(), command);
        return lost.empty() ? Result<Command>(std::move(command)) : fail(Errc::kInvalid, lost);
    });
    HttpReply reply = co_await make(turn);
    if (!lost.empty()) {
        co_return http::http_problem(http::Problem::kLowersProtection, lost.append(kConsentNeeded));
    }
    co_return reply;
}

Result<ClusterChange::Commands> drop(const State& state, const HttpTurn& turn) {
    const base::Bytes& name = turn.target.segments.at(kNameSegment);
    if (name == directory::kDefaultKeyspace) {
        return fail(
            Errc::kInvalid,
            "'default' stays: clients who choose no keyspace are in it; FLUSHDB empties it");
    }
    return ClusterChange::Commands{directory::DropKeyspace{TRY(find_keyspace(state, name))}};
}

// A route for one setting of the keyspace in the path. `make` gets its id and policy version.
template <class Make>
HttpRoute setting(const ClusterChange& change, const std::string& name, base::Bytes what,
                  const char* example, Make make) {
    const auto describe = [change, make, name](const HttpTurn& turn,
                                               const Json& body) -> Result<Command> {
        TRY(check_names(body, name == "regions" ? std::vector<std::string>{name, "home"}
                                                : std::vector<std::string>{name}));
        const KeyspaceId id =
            TRY(find_keyspace(change.state(), turn.target.segments.at(kNameSegment)));
        return make(id, change.state().find(id)->policy_version, body);
    };
    HttpRoute route{
        .method = "PUT",
        .path = "/v1/keyspaces/{name}/" + name,
        .what = std::move(what),
        .answer = [change, describe](
                      const HttpTurn& turn) { return change_with_consent(change, describe, turn); },
        .body_bytes_max = kChangeBytesMax,
        .json = "{\"" + name + "\":" + example + "}"};
    if (name == "regions" || name == "replication" || name == "acknowledge" || name == "failover") {
        route.query = {{"forced", "true"}};
    }
    return route;
}

std::vector<HttpRoute> settings(const ClusterChange& change) {
    using Version = std::uint64_t;
    return {
        setting(change, "history", "Says how long a keyspace keeps what was replaced.", R"("24h")",
                [](KeyspaceId id, Version version, const Json& body) -> Result<Command> {
                    return directory::SetHistory{id, version,
                                                 TRY(parse_history(TRY(text_in(body, "history"))))};
                }),
        setting(change, "level", "Says what reads must have seen that name no level.",
                R"("session")",
                [](KeyspaceId id, Version version, const Json& body) -> Result<Command> {
                    return directory::SetLevel{
                        id, version, TRY(model::parse_level(TRY(text_in(body, "level"))))};
                }),
        setting(
            change, "replication", "Says how many replicas a partition has in each region.", "3",
            [](KeyspaceId id, Version version, const Json& body) -> Result<Command> {
                return directory::SetPolicy{id, version, TRY(number_in(body, "replication", {}))};
            }),
        setting(
            change, "home",
            "Moves the home of a keyspace to another of its regions. Nothing is lost, and writes "
            "wait for a moment.",
            R"("eu-west")",
            [change](KeyspaceId id, Version version, const Json& body) -> Result<Command> {
                const RegionId home =
                    TRY(directory::find_region(change.state(), TRY(text_in(body, "home"))));
                std::vector<RegionId> regions = change.state().find(id)->regions;
                const auto place = std::ranges::find(regions, home);
                if (place == regions.end()) {
                    return fail(Errc::kInvalid,
                                "home: the keyspace is not in that region; name it in 'regions' "
                                "first");
                }
                std::rotate(regions.begin(), place, place + 1);
                return directory::SetRegions{id, version, std::move(regions),
                                             change.state().find(id)->spreads};
            }),
        setting(change, "regions", "Says where a keyspace is, its home first.",
                R"(["us-east","eu-west"])",
                [change](KeyspaceId id, Version version, const Json& body) -> Result<Command> {
                    std::vector<RegionId> regions = TRY(regions_in(change.state(), body));
                    if (regions.empty()) {
                        return fail(Errc::kInvalid,
                                    "regions: a list of names is needed, the home first");
                    }
                    TRY(check_sync(change.state().find(id)->protection, regions.size()));
                    return directory::SetRegions{id, version, std::move(regions)};
                })};
}

HttpRoute limit_setting(const ClusterChange& change, const std::string& name, base::Bytes what,
                        const char* example) {
    return setting(change, name, std::move(what), example,
                   [=](KeyspaceId id, std::uint64_t version, const Json& body) -> Result<Command> {
                       if (body.find(name) == nullptr) {
                           return fail(Errc::kInvalid,
                                       name + ": a value like " + example + " is needed");
                       }
                       return directory::SetLimit{
                           id, version, TRY(limit_in(body, change.state().find(id)->limit))};
                   });
}

HttpRoute protection_setting(const ClusterChange& change, const ProtectionSetting& one) {
    return setting(
        change, one.name, one.what, one.example,
        [change, one](KeyspaceId id, std::uint64_t version, const Json& body) -> Result<Command> {
            if (body.find(one.name) == nullptr) {
                return fail(Errc::kInvalid,
                            std::string(one.name) + ": a value like " + one.example + " is needed");
            }
            const directory::Keyspace& keyspace = *change.state().find(id);
            const auto protection = TRY(protection_in(change.state(), body, keyspace.protection));
            TRY(check_sync(protection, keyspace.regions.size()));
            return directory::SetProtection{id, version, protection};
        });
}

}  // namespace

std::vector<HttpRoute> keyspace_routes(const ClusterChange& change,
                                       const KeyspaceRouteParts& parts) {
    const auto list = [parts](const HttpTurn& turn) -> Task<HttpReply> {
        RegionReports reports;
        if (turn.target.find("rpo") != "false") {
            reports = co_await reports_for_rpo(parts.watch, turn.budget);
        }
        const State& state = parts.directory.state();
        Json::Array all;
        for (const auto& [id, keyspace] : state.contents().keyspaces) {
            all.emplace_back(keyspace_json(parts.watch.safety(), id, reports));
        }
        co_return say(Json::Object{{"keyspaces", std::move(all)}});
    };
    std::vector<HttpRoute> all{
        {.method = "GET",
         .path = "/v1/keyspaces",
         .what =
             "Lists the keyspaces, and what each promises; with ?rpo=false it asks no other node.",
         .answer = list,
         .query = {{"rpo", "false"}}},
        {.method = "POST",
         .path = "/v1/keyspaces",
         .what = "Makes a keyspace.",
         .answer = [change,
                    parts](const HttpTurn& turn) { return make_keyspace(change, parts, turn); },
         .body_bytes_max = kChangeBytesMax,
         .json = R"({"name":"shop","regions":["us-east","eu-west"],"replication":3})"},
        {.method = "GET",
         .path = "/v1/keyspaces/{name}",
         .what = "Tells what a keyspace promises, and how many keys it has.",
         .answer = [parts](const HttpTurn& turn) { return describe(parts, turn); }},
        {.method = "DELETE",
         .path = "/v1/keyspaces/{name}",
         .what = "Drops a keyspace and all that is in it.",
         .answer = change.as_named(
             [change](const HttpTurn& turn) { return drop(change.state(), turn); })}};
    std::ranges::move(settings(change), std::back_inserter(all));
    all.push_back(limit_setting(change, "maxmemory",
                                "Says how many bytes of keys and values a keyspace may have.",
                                R"("1gb")"));
    all.push_back(limit_setting(change, "maxmemory-policy",
                                "Says which keys are evicted when a keyspace is full.",
                                R"("allkeys-lru")"));
    for (const ProtectionSetting& one : kProtectionSettings) {
        all.push_back(protection_setting(change, one));
    }
    return all;
}

}  // namespace distkv::node
