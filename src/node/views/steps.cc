#include "base/digits.h"
#include "commands/copies/pieces.h"
#include "commands/streams/events.h"
#include "commands/words.h"
#include "lua/reducer.h"
#include "node/views/views.h"

namespace distkv::node {

using service::View;

namespace {

// A change of other fields, or of the expiry, leaves the term as it is.
ViewSteps steps_of_index(const View& view, const model::Change& change) {
    const auto type = static_cast<crdt::Type>(change.type);
    model::MaybeBytes term =
        !view.field && type == crdt::Type::kString ? change.value : std::nullopt;
    const auto element =
        std::ranges::find(change.elements, view.field, &model::Change::Element::name);
    const bool has_field = type == crdt::Type::kMap && element != change.elements.end();
    if (has_field) {
        term = element->value;
    }
    if ((!change.is_whole && !has_field && !term) ||
        change.key.size() > commands::kIndexedKeyBytesMax) {
        return {};
    }
    if (term && term->size() > commands::kTermBytesMax) {
        term->resize(commands::kTermBytesMax);
    }
    return {{.key = change.key, .term = std::move(term)}};
}

// Only the first piece of a stream says whether it has events. So this goes by their form.
ViewSteps events_in(const model::Change& change) {
    ViewSteps steps;
    if (static_cast<crdt::Type>(change.type) != crdt::Type::kStream) {
        return steps;
    }
    for (commands::ShownElement& entry : commands::shown_elements(change)) {
        const auto version =
            base::to_number<std::uint64_t>(ByteView(entry.name).substr(0, entry.name.size() - 2));
        if (const auto& words = entry.values; version && entry.name.ends_with("-0") &&
                                              words.size() == 8 && words[0] == "id" &&
                                              words[2] == "type" && words[6] == "time") {
            steps.push_back({change.key, *version, std::move(entry.values), {change.key}});
        }
    }
    return steps;
}

}  // namespace

Task<Result<ViewSteps>> steps_for(World& world, lua::Interpreter& interpreter, const View& view,
                                  const service::Feed::Item& item) {
    const model::Change& change = item.change;
    if (view.is_index()) {
        co_return steps_of_index(view, change);
    }
    const auto in_stream = [&change](ByteView what) {
        return fail(Errc::kInvalid, "stream {}: {}", commands::in_quotes(change.key), what);
    };
    // The view lacks archived events if the scan may have come too late for them, or of a COPY.
    const bool is_new = change.is_whole && change.event != "archive" && change.event != "recall";
    if ((is_new || !item.after.mark()) && commands::archived_version_in(change) > 0) {
        co_return in_stream("its first events are archived; recall them, and rebuild the view");
    }
    ViewSteps steps = events_in(change);
    std::vector<lua::Event> events;
    for (std::size_t i = 0; !view.route.empty() && i < steps.size(); ++i) {
        events.push_back({steps[i].version, {steps[i].fields.begin(), steps[i].fields.end()}});
        events.back().fields.insert(events.back().fields.end(), {"stream", change.key});
    }
    const lua::Script route{.sha = view.sha, .code = view.code, .function = view.route};
    for (std::size_t done = 0; done < events.size(); co_await world.yield()) {
        auto routed = lua::route(interpreter, route, std::span(events).subspan(done));
        if (!routed) {
            co_return in_stream(routed.error().detail);
        }
        for (lua::Targets& targets : *routed) {
            if (std::ranges::any_of(targets, model::is_hidden)) {
                co_return in_stream(model::reserved_key().error().detail);
            }
            steps[done++].targets = std::move(targets);
        }
    }
    co_return steps;
}

// FLUSHDB may go key by key. An index follows those removals. A view would keep the old events, and
// skip the new ones that have the same versions.
bool needs_rebuild(const View& view, std::span<const service::Feed::Item> items) {
    return std::ranges::any_of(items, [&view](const service::Feed::Item& item) {
        return item.change.is_flush() ||
               (!view.is_index() && item.change.event.contains(commands::kStreamResetEvent));
    });
}

}  // namespace distkv::node
