#include "admin/routes/routes.h"

#include "base/suggestion.h"
#include "http/caller.h"

namespace distkv::admin {

namespace {

// Whether the command was made for a version of its keyspace that has passed.
bool is_outdated(const directory::Command& command, const directory::State& state) {
    const auto judge = [&state](const auto& one) {
        if constexpr (requires {
                          one.keyspace;
                          one.expected_version;
                      }) {
            const directory::Keyspace* const keyspace = state.find(one.keyspace);
            return keyspace != nullptr && keyspace->policy_version > one.expected_version;
        }
        return false;
    };
    return std::visit(judge, command);
}

}  // namespace

Routes routes(const Parts& parts) {
    Routes all;
    for (const auto family :
         {cluster_routes, keyspace_routes, region_routes, pending_routes, failover_routes,
          orphan_routes, conflict_routes, diagnostic_routes, backup_routes}) {
        std::ranges::move(family(parts), std::back_inserter(all));
    }
    return all;
}

Task<Result<time::Budget>> confirm_caller(control::DirectoryClient& directory,
                                          service::Service& service, Call& call) {
    // This is longer than an election between continents, and shorter than the timeout of the
    // program's verbs.
    constexpr Duration kTimeout = std::chrono::seconds(8);
    const MonoTime now = service.world().mono_now();
    const auto budget = time::Budget::starting(now, std::min(kTimeout, call.turn.budget.left(now)));
    const service::Login& login = call.turn.caller->login();
    const std::uint64_t rights_version = login.rights_version();
    CO_TRY(co_await directory.catch_up(budget));
    service.users().follow();
    if (!login.check_same(rights_version)) {
        co_return call.fail(http::Problem::kForbidden, "the user has changed meanwhile");
    }
    co_return budget;
}

Task<Result<Changed>> submit(const Parts& parts, Call& call,
                             std::function<Result<Commands>()> decide) {
    const time::Budget budget =
        CO_TRY(co_await confirm_caller(parts.directory, parts.service, call));
    Changed done;
    Commands commands = CO_TRY(decide());
    for (std::size_t i = 0; i < commands.size();) {
        const auto answer = co_await parts.directory.submit(commands[i], budget);
        // The cluster also changes keyspaces by itself, as when one spreads to a new region, and
        // that makes the directory refuse a command for the older version. The caller has named no
        // version, so the request is decided again, with all its checks, until the budget is spent.
        bool has_caught_up = false;
        if (!answer && answer.error().code == Errc::kInvalid) {
            has_caught_up = (co_await parts.directory.catch_up(budget)).has_value();
        }
        if (has_caught_up && is_outdated(commands[i], parts.state()) &&
            !budget.spent(parts.world.mono_now())) {
            commands = CO_TRY(decide());
            i = 0;
        } else {
            done.changed = CO_TRY(answer).changed || done.changed;
            ++i;
        }
    }
    co_return done;
}

Result<void> check_current(const Parts& parts, Call& call) {
    if (parts.probes.is_left_behind(parts.state())) {
        return call.fail(http::Problem::kNotReady,
                         "the disk of this node is full, so its view of the cluster is out of "
                         "date; ask another node, or free some space");
    }
    return {};
}

Result<void> check_ready(const Parts& parts, Call& call) {
    TRY(check_current(parts, call));
    return parts.state().exists()
               ? Result<void>()
               : call.fail(http::Problem::kNotReady, "this node does not know its cluster yet");
}

Result<KeyspaceId> find_keyspace(const directory::State& state, std::string_view name) {
    if (const auto found = state.keyspace_named(name)) {
        return *found;
    }
    std::vector<std::string> names;
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        if (keyspace.state == directory::KeyspaceState::kLive) {
            names.push_back(keyspace.name);
        }
    }
    const std::string near = base::suggestion(name, names);
    return fail(Errc::kNotFound, "there is no keyspace '" + std::string(name.substr(0, 64)) + "'" +
                                     (near.empty() ? "" : "; " + near));
}

}  // namespace distkv::admin
