#include "admin/keyspaces/new_keyspace.h"
#include "commands/copies/pieces.h"
#include "commands/streams/events.h"
#include "commands/words.h"
#include "directory/contents.h"
#include "lua/reducer.h"
#include "model/slot.h"
#include "node/views/views.h"
#include "world/scope.h"

namespace distkv::node {

using service::Feed;
using service::FeedCursor;
using service::View;
using service::ViewCursor;
using service::ViewPartition;
using service::ViewState;

// ---- From the changes of a source to steps

namespace {

using ViewSteps = std::vector<commands::ViewBatch::Step>;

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

// Returns the events among a change's entries. A large stream comes in pieces, and only the first
// says whether the stream holds events. So events are recognised by the form of their fields.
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

// The change must not be a flush. Each step lists all target keys of its event, whichever
// partitions they are in. An error of kInvalid says why the view cannot go on.
Task<Result<ViewSteps>> steps_for(World& world, lua::Interpreter& interpreter, const View& view,
                                  const service::Feed::Item& item) {
    const model::Change& change = item.change;
    if (view.is_index()) {
        co_return steps_of_index(view, change);
    }
    const auto in_stream = [&change](ByteView what) {
        return fail(Errc::kInvalid, "stream {}: {}", commands::in_quotes(change.key), what);
    };
    // The view would lack a stream's archived events if the stream is new to it: the first scan may
    // have come after they were archived, and a COPY brings a stream that is already so.
    const bool is_new = change.is_whole && change.event != "archive" && change.event != "recall";
    if ((is_new || !item.after.mark()) && commands::archived_version_in(change) > 0) {
        co_return in_stream(
            "its first events are archived; run `distkv stream recall` for it, and then `distkv "
            "view rebuild`");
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

// Returns whether FLUSHDB has made changes that no steps can express.
//
// FLUSHDB may go key by key. An index follows those removals. A view would keep the old events, and
// skip the new ones that have the same versions.
bool needs_rebuild(const View& view, std::span<const service::Feed::Item> items) {
    return std::ranges::any_of(items, [&view](const service::Feed::Item& item) {
        return item.change.is_flush() ||
               (!view.is_index() && item.change.event.contains(commands::kStreamResetEvent));
    });
}

// ---- Running a view

// Even without changes in the source, the runner advances the view's mark at this interval. It is
// therefore also how long a session may have to wait for the mark.
constexpr Duration kViewMovesEvery = 250ms;
constexpr Duration kViewTriesAgainAfter = 2s;  // After a failure that may last.
constexpr Duration kParkedViewPauseMax = 64s;
constexpr Duration kViewStepTimeout = 5s;
constexpr Duration kReplacedViewStays = 10s;  // So that reads that have begun on it can end.
constexpr Duration kViewSilenceMax = 20s;     // Longer than a failover takes.
constexpr Duration kRegionFollowsWithin = 1s;
constexpr std::size_t kViewBatchChanges = 4096;
constexpr std::size_t kViewRequestBytes = std::size_t{128} << 10;  // Unless one step is larger.
constexpr std::size_t kViewRequestSteps = 500;

// Returns a value by which cursors can be ordered. Cursors within the same slot of a scan compare
// as equal, because their places do not show the order in which the keys are scanned.
auto progress_of(const FeedCursor& cursor) {
    return cursor.scan ? std::pair(cursor.scan->place.slot(), FeedCursor::Position())
                       : std::pair(SlotId{model::kSlots}, cursor.next);
}

// Returns the cursor from which the feed resumes, which is not ahead of any partition's. It also
// records how far the furthest partition has come, so that the feed notices if an active source has
// lost changes that only that partition has applied.
FeedCursor least_cursor(const ViewState& state) {
    FeedCursor least = state.partitions.front().cursor.feed;
    std::optional<FeedCursor::Ahead> furthest;
    for (const ViewPartition& each : state.partitions) {
        const FeedCursor& cursor = each.cursor.feed;
        furthest = std::max(furthest, cursor.ahead);
        if (cursor.trail) {
            furthest = std::max(furthest, {{cursor.reached(), cursor.trail->sum}});
        }
        if (progress_of(cursor) < progress_of(least)) {
            least = cursor;
        } else if (progress_of(cursor) == progress_of(least) && cursor.scan != least.scan) {
            least.scan = {model::ScanPlace::at(cursor.scan->place.slot())};
        }
    }
    least.ahead = furthest;
    return least;
}

bool leads_view(const Running& node, KeyspaceId view) {
    const auto first = node.directory.state().branch_of(view, {});
    const multiraft::GroupView* const here = first ? node.host.find(*first) : nullptr;
    return here != nullptr && here->is_leader() &&
           node.directory.state().find(view)->state == directory::KeyspaceState::kLive;
}

// Fills one view. It reads batches from the source's feed, turns them into steps, and sends each
// partition of the view its steps together with a new cursor. Steps and cursor commit atomically,
// so a runner on another node can continue at any point.
//
// A view that cannot continue is rebuilt under a hidden name. This *successor* has its own runner,
// and takes over the name once it has caught up.
class ViewRunner {
public:
    ViewRunner(Running& node, KeyspaceId id, service::View view, std::set<KeyspaceId>& parked)
        : node_(node), id_(id), view_(std::move(view)), parked_(parked) {}

    // After any error, follow() reads the view's state again, so no stale state survives.
    Task<void> run() {
        while (leads_view(node_, id_)) {
            Task<Result<void>> work = is_wanted() ? follow() : drop();
            const Result<void> ran = co_await std::move(work);
            const bool may_last = !ran && ran.error().code != Errc::kRetry &&
                                  ran.error().code != Errc::kUnknown &&
                                  ran.error().code != Errc::kRedirect;
            if (may_last) {
                static_cast<void>(co_await note_trouble(ran.error().detail));
            }
            co_await node_.world.sleep_for(may_last ? kViewTriesAgainAfter : kViewMovesEvery);
        }
        set_parked(false);
    }

private:
    // The steps for one partition, and the item that each comes from.
    struct StepQueue {
        ViewSteps steps;
        std::vector<std::size_t> items;
    };
    struct Batch {
        FeedCursor from;
        std::vector<Feed::Item> items;
        FeedCursor until;
    };

    [[nodiscard]] const directory::State& directory() const { return node_.directory.state(); }
    [[nodiscard]] time::Budget budget() const { return node_.world.budget(kViewStepTimeout); }
    [[nodiscard]] model::Context context_in(KeyspaceId keyspace) const {
        return {.keyspace = keyspace,
                .client = {.name = "view"},
                .passes_closed = true,
                .budget = budget()};
    }

    // Returns the view that this one is to replace.
    [[nodiscard]] std::optional<KeyspaceId> predecessor() const {
        for (const auto& [id, keyspace] : directory().contents().keyspaces) {
            if (!keyspace.view.empty() && keyspace.state == directory::KeyspaceState::kLive &&
                !keyspace.name.starts_with(directory::kViewPrefix) &&
                successor_of(directory(), id) == id_) {
                return id;
            }
        }
        return std::nullopt;
    }
    [[nodiscard]] bool is_wanted() const {
        return !directory().find(id_)->name.starts_with(directory::kViewPrefix) || predecessor();
    }

    Task<Result<void>> submit(directory::Command command) {
        static_cast<void>(CO_TRY(co_await node_.directory.submit(std::move(command), budget())));
        co_return co_await node_.directory.catch_up(budget());
    }

    Task<Result<void>> drop() {
        co_await node_.world.sleep_for(kReplacedViewStays);
        co_return co_await submit(directory::DropKeyspace{id_});
    }

    Task<Result<void>> follow() {
        state_ = CO_TRY(co_await service::read_view(node_.served, context_in(id_), view_));
        node_.view_marks[id_] = state_.mark();
        if (std::ranges::any_of(state_.partitions,
                                [](const auto& one) { return one.cursor.is_frozen; })) {
            co_return co_await replace("it has stopped for a rebuild");
        }
        const auto shows = [pattern = base::Glob(view_.pattern)](ByteView key) {
            return pattern.matches(key);
        };
        Feed feed(node_.world, node_.served,
                  {.context = {.keyspace = view_.start.keyspace},
                   .shows = shows,
                   .pattern = view_.pattern});
        Result<void> read = co_await feed.open(least_cursor(state_).text());
        while (read && leads_view(node_, id_) && is_wanted()) {
            Batch batch{.from = feed.cursor()};
            auto items = co_await feed.next(kViewBatchChanges, kViewMovesEvery);
            if (!items) {
                read = std::unexpected(std::move(items).error());
                break;
            }
            batch.items = *std::move(items);
            batch.until = feed.cursor();
            if (state_.is_lost(node_.served.losses(), view_)) {
                read = std::unexpected(model::lost_in_failover({}));
                break;
            }
            if (needs_rebuild(view_, batch.items)) {
                co_return co_await replace("its source was emptied");
            }
            CO_TRY(co_await apply_unless_resting(batch));
            CO_TRY(co_await note_trouble({}));
            node_.view_marks[id_] = state_.mark();
            static_cast<void>(co_await watch_successor());
            if (state_.mark() && batch.items.size() < kViewBatchChanges) {
                static_cast<void>(co_await open());  // The next batch tries again.
            }
        }
        const Errc code = read ? Errc::kRetry : read.error().code;
        if (code == Errc::kSessionLost) {
            co_return co_await replace("a failover may have lost changes that it has");
        }
        if (code == Errc::kInvalid || code == Errc::kNotFound) {
            co_return co_await replace("it cannot read its source: " + read.error().detail);
        }
        co_return read;
    }

    // A function that fails may use up all the time of a script, and most likely fails again. So
    // each failure doubles the pause. The runner still watches the source meanwhile.
    Task<Result<void>> apply_unless_resting(const Batch& batch) {
        if (node_.world.mono_now() < rests_until_) {
            co_return applied_;
        }
        applied_ = co_await apply(batch);
        if (applied_) {
            pause_ = kViewTriesAgainAfter;
        } else if (applied_.error().code == Errc::kInvalid) {
            rests_until_ = node_.world.mono_now() + pause_;
            pause_ = std::min(2 * pause_, kParkedViewPauseMax);
        }
        co_return applied_;
    }

    void set_parked(bool is_parked) {
        if (is_parked) {
            parked_.insert(id_);
        } else {
            parked_.erase(id_);
        }
        node_.probes.set_condition(control::Condition::kViewIsParked, !parked_.empty());
    }

    // Starts a rebuild because the view cannot go on, and returns the reason as an error. If this
    // view is itself a successor, its rebuild starts over.
    Task<Result<void>> replace(std::string why) {
        const std::optional<KeyspaceId> old = predecessor();
        const std::optional<KeyspaceId> begun = old ? id_ : successor_of(directory(), id_);
        Task<Result<void>> making =
            old || !begun ? rebuild_view(node_, old.value_or(id_), begun, view_, budget())
                          : watch_successor();
        if (const Result<void> made = co_await std::move(making); !made) {
            why += "; no rebuild can begin: " + made.error().detail;
        }
        co_return fail(Errc::kInvalid, std::move(why));
    }

    // Starts a rebuild over if its keyspace has had no leader for long. It may have lost its region
    // before it had a standby, and then it cannot fail over.
    Task<Result<void>> watch_successor() {
        const std::optional<KeyspaceId> begun = successor_of(directory(), id_);
        const MonoTime now = node_.world.mono_now();
        if (!begun || is_led(node_, *begun)) {
            successor_led_at_ = now;
        }
        if (now - successor_led_at_ < kViewSilenceMax) {
            co_return Result<void>();
        }
        successor_led_at_ = now;
        service::View view = CO_TRY(definition_of(*begun));
        co_return co_await rebuild_view(node_, id_, begun, std::move(view), budget());
    }

    [[nodiscard]] Result<service::View> definition_of(KeyspaceId view) const {
        return service::View::decode(node_.served.topology().view_of(view));
    }

    // ---- Moving the partitions

    Task<Result<void>> apply(const Batch& batch) {
        std::vector<StepQueue> queues(state_.partitions.size());
        for (std::size_t i = 0; i < batch.items.size(); ++i) {
            auto made = CO_TRY(co_await steps_for(node_.world, lua_, view_, batch.items[i]));
            for (auto& step : made) {
                add_to_queues(std::move(step), i, batch.items[i].after, queues);
            }
        }
        Result<void> outcome;
        const auto send_one = [&](std::size_t i) -> Task<void> {
            const Result<void> sent = co_await send(state_.partitions[i], queues[i], batch);
            outcome = outcome ? sent : outcome;
        };
        world::Scope calls(node_.world.scheduler());
        for (std::size_t i = 0; i < queues.size(); ++i) {
            calls.spawn("advance_view", send_one(i));
        }
        co_await calls.join();
        co_return outcome;
    }

    // A partition whose cursor is past the item must not get it again, or an index would return to
    // an older value.
    void add_to_queues(commands::ViewBatch::Step step, std::size_t item, const FeedCursor& after,
                       std::vector<StepQueue>& queues) const {
        const auto keys =
            view_.is_index() ? std::vector{step.key} : std::exchange(step.targets, {});
        std::map<std::size_t, std::vector<Bytes>> targets;
        for (const Bytes& key : keys) {
            const auto found =
                std::ranges::upper_bound(state_.partitions, model::slot_of(key), {},
                                         [](const ViewPartition& one) { return one.slots.until; });
            const auto order = progress_of(found->cursor.feed) <=> progress_of(after);
            if (after.scan ? order <= 0 : order < 0) {
                targets[found - state_.partitions.begin()].push_back(key);
            }
        }
        for (auto& [queue, its] : targets) {
            queues[queue].steps.push_back(step);
            queues[queue].steps.back().targets = view_.is_index() ? step.targets : std::move(its);
            queues[queue].items.push_back(item);
        }
    }

    // Sends a partition its steps. A refused request is halved and sent again. So the view advances
    // right up to an event that fails, and steps that are too much only together still get through.
    Task<Result<void>> send(ViewPartition& partition, const StepQueue& queue, const Batch& batch) {
        std::size_t most = kViewRequestSteps;
        for (std::size_t first = 0;;) {
            std::size_t end = first;
            for (std::size_t bytes = 0;
                 end < std::min(first + most, queue.steps.size()) && bytes < kViewRequestBytes;
                 ++end) {
                bytes += queue.steps[end].bytes();
            }
            ViewCursor cursor = partition.cursor;
            const FeedCursor& reached = end == queue.steps.size() ? batch.until
                                        : queue.items[end] == 0
                                            ? batch.from
                                            : batch.items[queue.items[end] - 1].after;
            if (progress_of(cursor.feed) <= progress_of(reached)) {
                cursor.feed = reached;
            }
            cursor.feed.checked = batch.until.checked;
            cursor.feed.scanned_until =
                std::max(partition.cursor.feed.scanned_until, batch.until.scanned_until);
            for (std::size_t i = first; i < end; ++i) {
                cursor.newest = std::max(cursor.newest, batch.items[queue.items[i]].change.at);
            }
            const Result<void> moved =
                co_await advance(id_, partition, std::move(cursor),
                                 std::span(queue.steps).subspan(first, end - first));
            if (moved ? end == queue.steps.size()
                      : moved.error().code != Errc::kInvalid || end == first) {
                co_return moved;
            }
            if (!moved && end == first + 1) {
                co_return fail(Errc::kInvalid, "stream {}: {}",
                               commands::in_quotes(queue.steps[first].key), moved.error().detail);
            }
            most = moved ? most : (end - first) / 2;
            first = moved ? end : first;
        }
    }

    Task<Result<void>> advance(KeyspaceId keyspace, ViewPartition& partition, ViewCursor cursor,
                               std::span<const commands::ViewBatch::Step> steps = {}) {
        commands::ViewBatch batch{.from = partition.stored.cursor, .until = cursor.encode()};
        if (!steps.empty()) {
            batch = {std::move(batch.from),
                     std::move(batch.until),
                     view_.reducer,
                     view_.sha,
                     view_.code,
                     view_.is_text,
                     {steps.begin(), steps.end()}};
        } else if (batch.from == batch.until) {
            co_return Result<void>();
        }
        std::vector<model::Op> ops(1, commands::advance_view(partition.name, batch));
        const model::Reply reply =
            CO_TRY(co_await node_.served.keys().run(context_in(keyspace), std::move(ops), {}));
        if (!CO_TRY(commands::has_advanced(reply.answers.at(0)))) {
            co_return fail(Errc::kRetry, "another runner has moved the view");
        }
        partition.stored.cursor = std::move(batch.until);
        partition.cursor = std::move(cursor);
        co_return Result<void>();
    }

    Task<Result<void>> note_trouble(std::string trouble) {
        set_parked(!trouble.empty());
        if (state_.partitions.empty() || state_.partitions.front().cursor.trouble == trouble) {
            co_return Result<void>();
        }
        ViewCursor cursor = state_.partitions.front().cursor;
        cursor.trouble = std::move(trouble);
        co_return co_await advance(id_, state_.partitions.front(), std::move(cursor));
    }

    // ---- Once it has caught up

    // Opens a view that has caught up, once its standbys have it, so that it would survive the loss
    // of its home. A successor then freezes the old view, and takes its name when it has passed the
    // old view's position. So no reader ever sees the view go back in time.
    Task<Result<void>> open() {
        if (const directory::Keyspace* const own = directory().find(id_);
            own != nullptr && own->access == model::Access::kClosed) {
            co_await admin::await_standbys(node_.world, directory(), node_.probes, own->name,
                                           node_.world.budget(2 * kViewStepTimeout));
        }
        if (const directory::Keyspace* const own = directory().find(id_);
            own != nullptr && own->access == model::Access::kClosed) {
            CO_TRY(co_await submit(directory::set_policy(id_, *own, &directory::Policy::access,
                                                         model::Access::kReadOnly)));
        }
        const auto old = predecessor();
        if (!old) {
            co_return Result<void>();
        }
        const MonoTime now = node_.world.mono_now();
        old_silent_since_ =
            is_led(node_, *old) ? std::nullopt : std::optional(old_silent_since_.value_or(now));
        // An old view that has had no leader for so long cannot be frozen, but it stands still.
        if (now - old_silent_since_.value_or(now) >= kViewSilenceMax) {
            CO_TRY(co_await submit(directory::ReplaceView{*old, id_}));
            co_return co_await submit(directory::DropKeyspace{*old});
        }
        const service::View its_view = CO_TRY(definition_of(*old));
        ViewState its =
            CO_TRY(co_await service::read_view(node_.served, context_in(*old), its_view));
        Hlc reached = its.newest();
        for (ViewPartition& partition : its.partitions) {
            ViewCursor cursor = partition.cursor;
            cursor.is_frozen = true;
            reached = std::max(reached, cursor.feed.passed());
            CO_TRY(co_await advance(*old, partition, std::move(cursor)));
        }
        if (state_.mark() >= reached) {
            CO_TRY(co_await await_regions());
            CO_TRY(co_await submit(directory::ReplaceView{*old, id_}));
        }
        co_return Result<void>();
    }

    // Waits until the copies in all regions have caught up, because readers use the copy in their
    // own region. A region that does not answer delays this only briefly.
    Task<Result<void>> await_regions() {
        model::Context context = context_in(id_);
        context.seen = CO_TRY(co_await service::read_view(node_.served, context, view_)).at;
        context.level = model::Level::kCausal;  // Snapshots must have passed it too.
        context.on_lag = model::OnLag::kWait;
        const directory::Keyspace* const own = directory().find(id_);
        for (const auto region : own != nullptr ? own->places() : std::vector<model::RegionId>()) {
            context.client.region = region;
            context.budget = node_.world.budget(kRegionFollowsWithin);
            static_cast<void>(co_await service::read_view(node_.served, context, view_));
        }
        co_return Result<void>();
    }

    Running& node_;
    KeyspaceId id_;
    service::View view_;
    std::set<KeyspaceId>& parked_;  // The views of this reactor that cannot go on.
    Result<void> applied_;          // The outcome of the last batch.
    Duration pause_ = kViewTriesAgainAfter;
    MonoTime rests_until_{};
    ViewState state_;  // As this runner has last read or written it.
    MonoTime successor_led_at_ = node_.world.mono_now();
    std::optional<MonoTime> old_silent_since_;  // Of the view that this one is to replace.
    lua::Interpreter lua_{[this] { return node_.world.mono_now(); }};
};

}  // namespace

Task<void> run_views(Running& node) {
    std::set<KeyspaceId> parked;
    const auto run_one = [&](KeyspaceId id, service::View view) -> Task<void> {
        ViewRunner runner(node, id, std::move(view), parked);
        co_await runner.run();
        node.view_marks.erase(id);
    };
    world::Scope runners(node.world.scheduler());
    for (;; co_await node.world.sleep_aligned(2 * kViewMovesEvery)) {
        for (const auto& [id, keyspace] : node.directory.state().contents().keyspaces) {
            if (keyspace.view.empty() || node.view_marks.contains(id) || !leads_view(node, id)) {
                continue;
            }
            if (Result<service::View> view = service::View::decode(keyspace.view)) {
                node.view_marks[id] = std::nullopt;
                runners.spawn("run_view", run_one(id, *std::move(view)));
            }
        }
    }
}

}  // namespace distkv::node
