#include "node/cluster_change.h"

#include <algorithm>
#include <utility>

#include "base/suggestion.h"
#include "http/problem.h"

namespace distkv::node {

using base::Errc;
using base::fail;
using base::Result;
using http::HttpReply;
using http::HttpTurn;
using wire::Json;
using world::Task;
using namespace std::chrono_literals;

namespace {

// The time that a change may take before its client gets an error. It outlasts an election between
// continents, and the program's verbs wait longer.
constexpr time::Duration kPatience = 8s;

// A misspelt ?keyspace= would mean all of them.
Result<void> check_parameters(const HttpTurn& turn) {
    const std::vector<std::string> known{"forced", "keyspace"};
    for (const auto& [name, value] : turn.target.query) {
        if (std::ranges::find(known, name) == known.end()) {
            return fail(Errc::kInvalid, "nothing is called ?" + name.substr(0, 64) + "=; ?" +
                                            known.back() + "= and ?" + known.front() + "= are");
        }
    }
    return {};
}

}  // namespace

Task<HttpReply> ClusterChange::make(const HttpTurn& turn, const Decide& decide) const {
    const time::MonoTime now = world_.mono_now();
    const time::Budget budget =
        time::Budget::starting(now, std::min(kPatience, turn.budget.left(now)));
    // Reads the newest directory first: another node may have changed it a moment ago.
    const Result<void> fresh = co_await directory_.catch_up(budget);
    if (!fresh) {
        co_return http::http_problem(fresh.error(), false);
    }
    if (const auto known = check_parameters(turn); !known) {
        co_return http::http_problem(known.error(), false);
    }
    Result<Commands> commands = decide(turn);
    if (!commands) {
        co_return http::http_problem(commands.error(), false);
    }
    bool changed = false;
    for (directory::Command& command : *commands) {
        const auto answer = co_await directory_.submit(std::move(command), budget);
        if (!answer) {
            co_return http::http_problem(answer.error(), false);
        }
        changed = changed || answer->changed;
    }
    co_return http::http_json(Json(Json::Object{{"changed", changed}}).line() + "\n");
}

std::function<Task<HttpReply>(const HttpTurn&)> ClusterChange::as_named(Decide decide) const {
    return [change = *this, decide = std::move(decide)](const HttpTurn& turn) {
        return change.make(turn, decide);
    };
}

std::function<Task<HttpReply>(const HttpTurn&)> ClusterChange::handler_for(
    Describe describe) const {
    return as_named([describe = std::move(describe)](const HttpTurn& turn) -> Result<Commands> {
        const Json body = TRY(wire::parse_json(turn.request.body));
        return Commands{TRY(describe(turn, body))};
    });
}

Result<std::uint64_t> number_in(const Json& body, std::string_view name,
                                std::optional<std::uint64_t> otherwise) {
    const Json* const found = body.find(name);
    const auto number = found == nullptr ? otherwise : found->number();
    return number ? Result<std::uint64_t>(*number)
                  : fail(Errc::kInvalid, std::string(name) + ": a whole number is needed");
}

Result<std::string> text_in(const Json& body, std::string_view name) {
    const Json* const found = body.find(name);
    return found != nullptr && found->text() != nullptr
               ? Result<std::string>(*found->text())
               : fail(Errc::kInvalid, std::string(name) + ": a text is needed");
}

Result<void> check_names(const Json& body, const std::vector<std::string>& known) {
    if (body.members() == nullptr) {
        return fail(Errc::kInvalid, R"(an object like {")" + known.front() + R"(":...} is needed)");
    }
    for (const auto& [name, value] : *body.members()) {
        if (std::ranges::find(known, name) == known.end()) {
            const std::string near = base::suggestion(name, known);
            return fail(Errc::kInvalid, "nothing is called '" + name.substr(0, 64) + "'" +
                                            (near.empty() ? "" : "; " + near));
        }
    }
    return {};
}

Result<directory::KeyspaceId> find_keyspace(const directory::State& state, std::string_view name) {
    if (const auto found = state.keyspace_named(name)) {
        return *found;
    }
    std::vector<std::string> names;
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        if (keyspace.state == directory::KeyspaceState::kActive) {
            names.push_back(keyspace.name);
        }
    }
    const std::string near = base::suggestion(name, names);
    return fail(Errc::kNotFound, "there is no keyspace '" + std::string(name.substr(0, 64)) + "'" +
                                     (near.empty() ? "" : "; " + near));
}

}  // namespace distkv::node
