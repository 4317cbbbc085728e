#include "admin/routes/routes.h"

#include "admin/api/views.h"
#include "admin/keyspaces/new_keyspace.h"
#include "base/glob.h"
#include "commands/words.h"
#include "http/caller.h"
#include "node/views/views.h"
#include "world/scope.h"

namespace distkv::node {

using admin::Call;
using admin::Changed;
using admin::KeyspaceRequest;
using admin::ViewInfo;
using admin::ViewStage;
using service::View;

namespace {

constexpr std::uint64_t kViewPartitionsMax = 64;  // Each query of an index asks them all.
constexpr Duration kViewAnswersWithin = std::chrono::seconds(2);

// A view exposes the data of its source regardless of rights on single keys. So its creator must be
// allowed to read the whole source.
Result<void> check_may_copy(Call& call, const View& view) {
    const Result<void> allowed =
        call.turn.caller->check_keyspace(view.source, access::KeyUse::kRead);
    return allowed ? allowed : call.fail(http::Problem::kForbidden, allowed.error().detail);
}

// Copies the present code of the library into the view, so later loads do not change the view.
Result<void> take_library(Running& node, View& view) {
    if (view.is_index()) {
        return {};
    }
    view.sha.clear();
    for (std::string* const name : {&view.reducer, &view.route}) {
        const auto found = node.service.libraries().find_function(*name);
        if (!found && !name->empty()) {
            return fail(Errc::kInvalid, "there is no function {}; load it with FUNCTION LOAD",
                        commands::in_quotes(*name));
        }
        if (found && !view.sha.empty() && view.sha != found->library->sha) {
            return fail(Errc::kInvalid, "the function and the route must be in one library");
        }
        if (found) {
            *name = found->function->name;
            view.sha = found->library->sha;
            view.code = found->library->code;
        }
    }
    return {};
}

Result<View> view_defined_by(const admin::ViewDefinition& asked) {
    TRY(admin::check_keyspace_name(asked.name));
    if (service::database_named(asked.name)) {
        return fail(Errc::kInvalid, "name: that is a database of Redis; choose another");
    }
    if (asked.function ? asked.function->empty() || asked.field || asked.text
                       : asked.route.has_value()) {
        return fail(Errc::kInvalid,
                    "a view has a function, and may have a route; an index has neither, and may "
                    "have a field and text");
    }
    if (!std::has_single_bit(asked.partitions) || asked.partitions > kViewPartitionsMax) {
        return fail(Errc::kInvalid, "partitions: give a power of two up to {}", kViewPartitionsMax);
    }
    static_cast<void>(TRY(base::Glob::parse(asked.match)));
    return View{.source = asked.from,
                .pattern = asked.match,
                .reducer = asked.function.value_or(""),
                .route = asked.route.value_or(""),
                .field = asked.field,
                .is_text = asked.text};
}

Task<Result<Changed>> answer_create_view(Running& node, admin::RegionWatch& watch,
                                         const admin::ViewDefinition& asked, Call& call) {
    const time::Budget budget =
        CO_TRY(co_await admin::confirm_caller(node.directory, node.service, call));
    View view = CO_TRY(view_defined_by(asked));
    CO_TRY(check_may_copy(call, view));
    CO_TRY(take_library(node, view));
    CO_TRY(co_await create_view(node, asked.name, std::move(view), asked.partitions, budget));
    co_await watch.await_directory_everywhere(budget);
    co_return Changed{true};
}

Result<std::pair<KeyspaceId, View>> view_asked_for(Running& node, const KeyspaceRequest& asked) {
    auto found = service::find_view(node.served, asked.name);
    if (!found && found.error().code == Errc::kInvalid) {
        found.error().code = Errc::kNotFound;
    }
    return found;
}

Task<Result<Changed>> answer_rebuild_view(Running& node, const KeyspaceRequest& asked, Call& call) {
    const time::Budget budget =
        CO_TRY(co_await admin::confirm_caller(node.directory, node.service, call));
    auto found = CO_TRY(view_asked_for(node, asked));
    CO_TRY(check_may_copy(call, found.second));
    CO_TRY(take_library(node, found.second));
    found.second.start = {};
    CO_TRY(co_await rebuild_view(node, found.first,
                                 successor_of(node.directory.state(), found.first),
                                 std::move(found.second), budget));
    co_return Changed{true};
}

// A rebuild in progress need not be dropped here: its runner does that when the view is gone.
Task<Result<Changed>> answer_drop_view(Running& node, const KeyspaceRequest& asked, Call& call) {
    const time::Budget budget =
        CO_TRY(co_await admin::confirm_caller(node.directory, node.service, call));
    const directory::DropKeyspace drop{CO_TRY(view_asked_for(node, asked)).first};
    co_return Changed{CO_TRY(co_await node.directory.submit(drop, budget)).changed};
}

// The reason why a view has stopped may name a key of the source, or quote its value. So only users
// who may read the whole source get to see it.
Task<admin::ViewProgress> progress_of_view(Running& node, KeyspaceId id, Call& call) {
    const Result<View> view = View::decode(node.served.topology().view_of(id));
    if (!view) {
        co_return admin::ViewProgress{.trouble = "it has been dropped"};
    }
    const model::Context context{.keyspace = id, .budget = node.world.budget(kViewAnswersWithin)};
    const auto state = co_await service::read_view(node.served, context, *view);
    admin::ViewProgress progress{.code =
                                     view->is_index() ? std::nullopt : std::optional(view->sha)};
    if (!state) {
        progress.trouble = state.error().detail;
        if (!is_led(node, id)) {
            *progress.trouble += "; if its region cannot fail over, rebuild it";
        }
        co_return progress;
    }
    const service::ViewCursor& first = state->partitions.front().cursor;
    const directory::Keyspace* const keyspace = node.directory.state().find(id);
    const bool is_open = keyspace != nullptr && keyspace->access != model::Access::kClosed;
    progress.state = !first.trouble.empty()     ? ViewStage::kStopped
                     : state->mark() && is_open ? ViewStage::kFollowing
                                                : ViewStage::kBuilding;
    progress.scanned_percent =
        first.feed.scan ? 100 * first.feed.scan->place.slot().value / model::kSlots : 100;
    if (const auto mark = state->mark()) {
        const std::uint64_t now = node.served.now().micros();
        progress.mark = to_string(*mark);
        progress.lag_ms = (now - std::min(now, mark->micros())) / 1000;
    }
    if (!first.trouble.empty()) {
        const auto reads_all = [&view](const access::Grant& grant) {
            return grant.covers(view->source) && grant.allows_all_keys(access::KeyUse::kRead) &&
                   (grant.allows_command(access::kMonitor, access::kAdminCategories) ||
                    grant.allows_command(access::kKeyspaceAdmin, access::kAdminCategories));
        };
        progress.trouble = std::ranges::any_of(call.turn.caller->login().user().rights, reads_all)
                               ? first.trouble
                               : "only users who may read its source see why";
    }
    co_return progress;
}

Task<Result<ViewInfo>> info_of_view(Running& node, std::string name, Call& call) {
    const auto found = CO_TRY(view_asked_for(node, {name}));
    const View& view = found.second;
    const auto named = [](const std::string& text) {
        return text.empty() ? std::nullopt : std::optional(text);
    };
    ViewInfo info{
        {std::move(name), view.source, view.pattern, named(view.reducer), named(view.route),
         view.field, view.is_text, node.directory.state().find(found.first)->partitions},
        {}};
    const auto successor = successor_of(node.directory.state(), found.first);
    info.progress = co_await progress_of_view(node, found.first, call);
    if (successor) {
        info.rebuild = co_await progress_of_view(node, *successor, call);
    }
    co_return info;
}

Task<Result<ViewInfo>> answer_describe_view(Running& node, const KeyspaceRequest& asked,
                                            Call& call) {
    return info_of_view(node, asked.name, call);
}

Task<Result<admin::ViewList>> answer_list_views(Running& node, admin::NoFields /*asked*/,
                                                Call& call) {
    admin::ViewList list;
    const auto add = [&](std::string name) -> Task<void> {
        if (Result<ViewInfo> info = co_await info_of_view(node, std::move(name), call)) {
            list.views.push_back(*std::move(info));
        }
    };
    world::Scope calls(node.world.scheduler());
    for (const auto& [id, keyspace] : node.directory.state().contents().keyspaces) {
        if (!keyspace.view.empty() && keyspace.state == directory::KeyspaceState::kLive) {
            calls.spawn("describe_view", add(keyspace.name));
        }
    }
    co_await calls.join();
    std::ranges::sort(list.views, {}, [](const ViewInfo& one) { return one.definition.name; });
    co_return list;
}

}  // namespace

std::vector<http::HttpRoute> view_routes(Running& node, admin::RegionWatch& watch) {
    const auto create = [&watch](Running& its, const admin::ViewDefinition& asked, Call& call) {
        return answer_create_view(its, watch, asked, call);
    };
    return {admin::route(admin::kListViews, std::ref(node), answer_list_views),
            admin::route(admin::kCreateView, std::ref(node), create),
            admin::route(admin::kDescribeView, std::ref(node), answer_describe_view),
            admin::route(admin::kRebuildView, std::ref(node), answer_rebuild_view),
            admin::route(admin::kDropView, std::ref(node), answer_drop_view)};
}

}  // namespace distkv::node
