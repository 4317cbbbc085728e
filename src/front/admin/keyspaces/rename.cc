#include "admin/keyspaces/rename.h"

#include "access/users.h"
#include "admin/keyspaces/new_keyspace.h"
#include "admin/routes/handlers.h"
#include "service/database.h"

namespace distkv::admin {

namespace {

// Replaces the name in the grant's list of keyspaces. Patterns stay as they are.
Result<void> rename_in(access::Grant& grant, const RenameKeyspace& request) {
    const std::string rule = grant.keyspaces_text();
    const std::vector<ByteView> names =
        access::split(ByteView(rule).substr(rule.find('=') + 1), ',');
    if (std::ranges::count(names, request.name) == 0) {
        return {};
    }
    std::string next = "keyspaces=";
    for (const ByteView each : names) {
        if (each != request.to) {
            next.append(each == request.name ? ByteView(request.to) : each).append(",");
        }
    }
    return grant.apply(next);
}

// Returns the user as it must be afterwards, or says why its rights cannot follow.
Result<access::User> after_rename(access::User user, const RenameKeyspace& request) {
    if (user.keyspace == request.to) {
        return fail(Errc::kInvalid,
                    "user {0} has keyspace={1}, so its writes would go to this "
                    "keyspace; first: ACL SETUSER {0} resetkeyspace",
                    user.name, request.to);
    }
    user.keyspace = user.keyspace == request.name ? request.to : user.keyspace;
    for (access::Grant& grant : user.rights) {
        const bool had_access = grant.covers(request.name);
        const std::string rule = grant.keyspaces_text();
        TRY(rename_in(grant, request));
        if (grant.covers(request.to) != had_access) {
            return fail(Errc::kInvalid,
                        "user {} would {} access by its rule {}; first let that rule "
                        "cover both names, or neither",
                        user.name, had_access ? "lose" : "gain", rule);
        }
    }
    return user;
}

Result<directory::RenameKeyspace> rename_command(const directory::State& state,
                                                 const RenameKeyspace& request) {
    for (const std::string& name : {request.name, request.to}) {
        if (const auto number = service::database_named(name)) {
            return fail(Errc::kInvalid,
                        "the name '{}' belongs to database {}; no keyspace gives it "
                        "up, or takes it",
                        name, *number);
        }
        TRY(check_keyspace_name(name));
    }
    const model::SharedSettings& settings = state.contents().settings;
    directory::RenameKeyspace command{TRY(find_keyspace(state, request.name)), request.name,
                                      request.to, settings.version};
    static_cast<void>(TRY(directory::State(state).apply(command)));  // Its reasons come first.
    for (const auto& [name, text] : settings.texts) {
        if (name.starts_with(access::kUserSetting)) {
            const access::User user =
                access::user_from_setting(name.substr(access::kUserSetting.size()), text);
            if (const access::User next = TRY(after_rename(user, request)); next != user) {
                command.users.push_back({.name = name, .text = access::to_setting(next)});
            }
        }
    }
    return command;
}

// Probes would take seconds to notice a death, so the nodes are asked now.
Task<std::optional<NodeId>> find_lagging_node(const Parts& parts, time::Budget budget) {
    const auto answers = co_await parts.watch.ask_for_readiness(std::nullopt, budget);
    for (const auto& [node, member] : parts.state().contents().members) {
        if (!member.is_removed() && !answers.contains(node)) {
            co_return node;
        }
    }
    co_return std::nullopt;
}

}  // namespace

// The directory remembers only one former name, so all nodes must know of any earlier rename. That
// also covers the new name, if it is another keyspace's former one.
Task<Result<Changed>> rename_keyspace(const Parts& parts, RenameKeyspace request, Call& call) {
    CO_TRY(call.authorize({{"name", request.to}}));
    const time::Budget budget =
        CO_TRY(co_await confirm_caller(parts.directory, parts.service, call));
    const directory::RenameKeyspace command = CO_TRY(rename_command(parts.state(), request));
    if (const auto node = co_await find_lagging_node(parts, budget)) {
        co_return fail(Errc::kInvalid,
                       "node {} does not answer, and would go on serving the keyspace "
                       "under its old name; start or remove that node first",
                       *node);
    }
    const Changed done = CO_TRY(
        co_await submit(parts, call, [&]() -> Result<Commands> { return Commands{command}; }));
    if (co_await parts.directory.catch_up(call.turn.budget)) {
        co_await parts.watch.await_directory_everywhere(call.turn.budget);
    }
    co_return done;
}

Task<Result<void>> check_name_is_given_up(const Parts& parts, std::string name, Call& call) {
    const time::Budget budget =
        CO_TRY(co_await confirm_caller(parts.directory, parts.service, call));
    const bool is_former =
        std::ranges::any_of(parts.state().contents().keyspaces, [&name](const auto& at) {
            return !name.empty() && at.second.former_name == name &&
                   at.second.state == directory::KeyspaceState::kLive;
        });
    if (!is_former) {
        co_return Result<void>();
    }
    const auto node = co_await find_lagging_node(parts, budget);
    co_return node ? fail(Errc::kInvalid,
                          "node {} does not answer, and may still take '{}' for the "
                          "keyspace that had this name; start or remove that node "
                          "first, or choose another name",
                          *node, name)
                   : Result<void>();
}

}  // namespace distkv::admin
