#include "service/views.h"

#include "commands/words.h"
#include "service/copies.h"

namespace distkv::service {

constexpr base::BytesUpTo kViewText{base::limits::kValueBytesMax};

void fields(auto& f, base::Like<View> auto& view) {
    f.version(1);
    for (auto* const text :
         {&view.source, &view.pattern, &view.reducer, &view.route, &view.sha, &view.code}) {
        kViewText(f, *text);
    }
    f.maybe(view.field, "has a field", kViewText);
    f(view.is_text, view.start);
}

void fields(auto& f, base::Like<ViewCursor> auto& cursor) {
    f(cursor.feed, cursor.newest, cursor.is_frozen);
    kViewText(f, cursor.trouble);
}

Bytes View::encode() const {
    return base::to_bytes(*this);
}

Result<View> View::decode(ByteView bytes) {
    return base::from_bytes<View>(bytes);
}

Bytes ViewCursor::encode() const {
    return base::to_bytes(*this);
}

// A large change takes several requests, so `newest` may be ahead of the feed.
bool ViewCursor::is_lost(const model::Losses& losses, const View& view) const {
    FeedCursor furthest = feed;
    furthest.next = std::max(feed.next, FeedCursor::Position::after(newest));
    return furthest.is_lost(losses, view.source);
}

std::optional<Hlc> ViewState::mark() const {
    std::optional<Hlc> least = time::kHlcMax;
    for (const ViewPartition& each : partitions) {
        least = std::min(least, each.cursor.feed.mark());
    }
    return least;
}

Hlc ViewState::newest() const {
    Hlc last;
    for (const ViewPartition& each : partitions) {
        last = std::max(last, each.cursor.newest);
    }
    return last;
}

bool ViewState::is_lost(const model::Losses& losses, const View& view) const {
    return std::ranges::any_of(
        partitions, [&](const ViewPartition& each) { return each.cursor.is_lost(losses, view); });
}

Task<Result<ViewState>> read_view(Cluster& cluster, model::Context context, const View& view,
                                  commands::EntryRange range) {
    context.passes_closed = true;
    context.session = nullptr;  // It belongs to the keyspace that the client has selected.
    ViewState state;
    std::vector<model::Op> ops;
    auto partitions = CO_TRY(named_partitions(cluster, context.keyspace));
    for (auto& [slots, name] : partitions) {
        ops.push_back(commands::read_view_part(name, range));
        state.partitions.push_back({slots, std::move(name), {}, {view.start}});
    }
    const auto read = co_await cluster.keys().run_each(std::move(context), ops);
    for (std::size_t i = 0; i < read.size(); ++i) {
        if (!read[i]) {
            co_return std::unexpected(read[i].error());
        }
        ViewPartition& partition = state.partitions[i];
        partition.stored = CO_TRY(commands::view_part_in(read[i]->reply));
        if (!partition.stored.cursor.empty()) {
            partition.cursor = CO_TRY(base::from_bytes<ViewCursor>(partition.stored.cursor));
        }
        state.at = std::max(state.at, read[i]->at);
    }
    co_return state;
}

Result<std::pair<KeyspaceId, View>> find_view(Cluster& cluster, ByteView name) {
    Result<Keyspace> keyspace = cluster.topology().find_keyspace(name);
    if (keyspace ? !keyspace->is_view : keyspace.error().code == Errc::kNotFound) {
        return fail(Errc::kInvalid, "there is no view or index {}; `distkv view list` shows all",
                    commands::in_quotes(name));
    }
    const KeyspaceId id = TRY(std::move(keyspace)).id;
    return std::pair(id, TRY(View::decode(cluster.topology().view_of(id))));
}

namespace {

// Translates a session's stamp into that of the region which the view follows. In an active source,
// that region gives the session's writes from other regions new stamps when it merges them. A count
// at level session waits there for those merges, and returns a stamp that covers them.
Task<Result<Hlc>> stamp_in_source(Cluster& cluster, model::Context context, FeedCursor start,
                                  Hlc stamp) {
    if (start.region == model::RegionId{} || stamp == Hlc{} || context.session == nullptr ||
        context.session->regions.without(start.region).empty()) {
        co_return stamp;
    }
    // A copy, so that the count does not advance the client's session.
    model::SessionToken session = *context.session;
    const model::Context there{.keyspace = start.keyspace,
                               .level = model::Level::kSession,
                               .client = context.client,
                               .on_lag = model::OnLag::kWait,
                               .budget = context.budget,
                               .session = &session,
                               .cleared = context.cleared,
                               .only_region = start.region};
    const model::KeyCount count = CO_TRY(co_await cluster.scans().count_keys(there));
    co_return std::max(stamp, count.at);
}

}  // namespace

Task<Result<ViewState>> await_view(
    World& world, Cluster& cluster, model::Context context, Bytes name, Hlc stamp,
    std::function<Result<commands::EntryRange>(const View&)> range_in) {
    constexpr Duration kLookEvery = std::chrono::milliseconds(15);
    constexpr Duration kLastLookBeforeEnd = std::chrono::milliseconds(200);
    for (model::RegionId followed;; co_await world.sleep_for(kLookEvery)) {
        const auto found = CO_TRY(find_view(cluster, name));
        const View& view = found.second;
        context.keyspace = found.first;
        commands::EntryRange range = CO_TRY(range_in(view));
        if (std::exchange(followed, view.start.region) != view.start.region) {
            stamp = CO_TRY(co_await stamp_in_source(cluster, context, view.start, stamp));
        }
        ViewState state = CO_TRY(co_await read_view(cluster, context, view, std::move(range)));
        const bool is_whole = state.mark() && !state.is_lost(cluster.losses(), view);
        if (is_whole && (state.mark() >= stamp || MUTANT(view_waits_for_no_session))) {
            co_return state;
        }
        if (context.budget.left(world.mono_now()) < kLastLookBeforeEnd) {
            co_return fail(Errc::kRetry, "'{}' {}; `distkv view list` says more", name,
                           is_whole ? "has not reached this session's writes" : "is being built");
        }
    }
}

}  // namespace distkv::service
