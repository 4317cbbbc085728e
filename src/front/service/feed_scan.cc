// The scan with which a feed from a snapshot begins. It reads each key at another moment. The
// journal then plays from before the scan, and so brings all keys to one moment.

#include "crdt/field.h"
#include "model/slot.h"
#include "service/feed.h"

namespace distkv::service {

using commands::Piece;
using model::ScanPlace;

namespace {

constexpr std::size_t kScannedAtOnce = 900;  // A partition looks at 1,000 keys at once.
// Allows eight steps in a call; each may go to a far region.
constexpr std::size_t kWorkOfAScan = 2500;
// While clients write to the keyspace, the scan rests seven times as long as each step took, to
// leave them the CPU. The rest is capped, because a slow step has mostly waited for the network.
constexpr int kScanRestFactor = 7;
constexpr Duration kScanRestMax = std::chrono::milliseconds(200);

void freeze_dropped_rights(Cluster& cluster, KeyspaceId keyspace, model::Change& counter) {
    for (model::Change::Element& rights : counter.elements) {
        const auto origin = base::from_bytes<model::Origin>(rights.name, {}, base::ByType{});
        if (origin && cluster.topology().was_dropped(keyspace, *origin)) {
            rights.name = commands::kFrozenUnits;
        }
    }
}

}  // namespace

// The scan reads strongly, because only the home is certain to have everything up to the safe time.
// In an active region the leader must answer: a follower may find a key expired that the leader
// renews just in time.
model::Context Feed::context_of_scan() const {
    return {.keyspace = cursor_.keyspace,
            .level = cursor_.has_journal ? model::Level::kStrong : rules_of(mode_).strongest_level,
            .seen = Hlc{1},
            .client = options_.context.client,
            .passes_closed = options_.context.passes_closed,
            .budget = time::Budget::starting(world_.mono_now(), kFeedStepTimeout),
            .only_region = cursor_.region};
}

// Takes the next keys, or the next piece of a large one.
Task<Result<void>> Feed::scan_on(Batch& batch) {
    if (cursor_.has_journal && cursor_.next.at == Hlc{}) {
        CO_TRY(co_await begin_now());
    }
    const MonoTime began = world_.mono_now();
    const Hlc scanned_before = cursor_.scanned_until;
    const FeedScan from = cursor_.scan.value();
    const std::size_t room = batch.count - batch.items.size();
    ScanPage page{.next = from.place.word, .keys = {{from.key}}};
    if (from.piece.empty()) {
        page = CO_TRY(co_await cluster_.scans().scan(context_of_scan(),
                                                     {.cursor = from.place.word,
                                                      .keys_max = std::min(room, kScannedAtOnce),
                                                      .is_for_copy = true}));
    }
    batch.work += std::max(kWorkOfAScan, page.keys.size());
    cursor_.scanned_until = std::max(cursor_.scanned_until, page.at);
    std::erase_if(page.keys, [this](const ScannedKey& one) { return !shows(one.key); });
    std::vector<model::Op> ops;
    for (std::size_t i = 0; i < std::min(room, page.keys.size()); ++i) {
        ops.push_back(commands::read_piece(page.keys[i].key, from.piece));
    }
    const auto read = co_await cluster_.keys().run_each(context_of_scan(), ops);
    for (std::size_t i = 0; i < read.size(); ++i) {
        if (read[i] && batch.ends_before(model::bytes_max_of(read[i]->reply))) {
            co_return Result<void>();
        }
        CO_TRY(co_await take_piece(std::move(page.keys[i].key), read[i], batch));
        if (!cursor_.scan->piece.empty()) {
            co_return Result<void>();
        }
    }
    if (read.size() == page.keys.size()) {
        cursor_.scan = {ScanPlace{page.next}};
        if (page.next == 0 || cursor_.scan->place.slot() >= options_.slots.until) {
            cursor_.scan.reset();
        }
    }
    if (cursor_.scan && scanned_before != Hlc{} && scanned_before < cursor_.scanned_until) {
        co_await world_.sleep_for(
            std::min(kScanRestMax, kScanRestFactor * (world_.mono_now() - began)));
    }
    co_await world_.yield();
    if (!cursor_.scan && MUTANT(snapshot_plays_from_its_end)) {
        cursor_.next = std::max(cursor_.next, FeedCursor::Position::after(cursor_.scanned_until));
        rewind();
    }
    co_return Result<void>();
}

// Returns the trail at that stamp, once no partition can add an entry below it. The result's
// `until` is the stamp of the newest entry found.
Task<Result<FeedCursor::Ahead>> Feed::trail_at(Hlc until) {
    for (const auto due = world_.mono_now() + kFeedStepTimeout; world_.mono_now() < due;
         co_await world_.sleep_for(kFeedLooksEvery)) {
        std::vector<model::JournalQuery> queries;
        for (const model::SlotRange slots : cluster_.topology().partitions(cursor_.keyspace)) {
            queries.push_back(query_for({slots, until}));
        }
        const auto pages = CO_TRY(co_await ask(std::move(queries)));
        if (std::ranges::none_of(pages, [](const auto& page) { return page.entries.empty(); })) {
            FeedCursor::Ahead found;
            for (const model::JournalPage& page : pages) {
                found = {std::max(found.until, page.entries.front()),
                         found.sum + page.entries.front().word};
            }
            co_return found;
        }
    }
    co_return fail(Errc::kRetry, "a partition lags");
}

// Extends the cursor's second trail over all writes shown so far. The old trail is verified after
// the new one is taken, so that no loss can slip in between the two. The last write shown must
// itself be in the journal, since it may have been lost before the new trail was taken.
Task<Result<void>> Feed::check_ahead() {
    const std::optional<FeedCursor::Ahead> old = cursor_.ahead;
    if (cursor_.region != model::RegionId{} &&
        cursor_.scanned_until > (old ? old->until : cursor_.passed())) {
        cursor_.ahead = CO_TRY(co_await trail_at(cursor_.scanned_until));
        has_lost_trail_ = has_lost_trail_ || cursor_.ahead->until != cursor_.scanned_until;
    }
    if (old) {
        const FeedCursor::Ahead found = CO_TRY(co_await trail_at(old->until));
        has_lost_trail_ = has_lost_trail_ || found.sum != old->sum;
    }
    co_return has_lost_trail_&& cursor_.ahead ? fail(Errc::kRetry, "the journal has changed")
                                              : Result<void>();
}

Task<Result<Piece>> piece_of_read(Cluster& cluster, model::Context context, Bytes key,
                                  const Result<model::Done>& read, Hlc& newest) {
    if (!read) {
        co_return std::unexpected(read.error());
    }
    Piece piece = CO_TRY(commands::piece_in(read->reply, key));
    newest = std::max(newest, read->at);
    if (piece.change && model::hidden_kind(key) == model::Hidden::kCounter) {
        freeze_dropped_rights(cluster, context.keyspace, *piece.change);
    }
    if (piece.lacks_value) {
        std::vector<model::Op> get(1, {std::move(key), model::Get{}});
        model::Reply reply =
            CO_TRY(co_await cluster.keys().run(std::move(context), std::move(get), {}));
        if (const auto* const error = std::get_if<Error>(&reply.answers.at(0).answer);
            error != nullptr && error->detail.starts_with("SIBLINGS")) {
            co_return fail(Errc::kRetry, "a key has got siblings while it was read");
        }
        auto* const value = std::get_if<model::MaybeBytes>(&reply.answers.at(0).answer);
        piece.change->value = value != nullptr ? std::move(*value) : std::nullopt;
        piece.change = piece.change->value ? std::move(piece.change) : std::nullopt;
        newest = std::max(newest, reply.at);
    }
    co_return piece;
}

// Decides how a feed shows a string with siblings. In a primary keyspace it shows the last one, as
// GET does. In an active one it shows them all. An omitted key loses its value, which is only the
// reason for the omission, and which a consumer must not take for data.
void Feed::show_siblings(model::Change& change) const {
    if (options_.is_copy || !change.value) {
        return;
    }
    if (change.event == kOmittedEvent ||
        (cursor_.region != model::RegionId{} && !change.elements.empty())) {
        change.event = commands::lacks_siblings(change) ? Bytes(kOmittedEvent) : change.event;
        change.type = std::to_underlying(crdt::Type::kSiblings);
        change.is_whole = true;
        change.value.reset();
    }
    if (change.value || change.event == kOmittedEvent) {
        change.elements.clear();
    }
}

Task<Result<void>> Feed::take_piece(Bytes key, const Result<model::Done>& read, Batch& batch) {
    Hlc at;
    Piece piece;
    const auto omit = [&](Bytes reason) {
        piece.change = {.key = key, .event = Bytes(kOmittedEvent), .value = std::move(reason)};
    };
    const auto* const refusal = read ? std::get_if<Error>(&read->reply.answer) : nullptr;
    if (refusal != nullptr && (options_.is_copy || refusal->detail.starts_with("SIBLINGS"))) {
        omit(refusal->detail);
    } else {
        piece = CO_TRY(co_await piece_of_read(cluster_, context_of_scan(), key, read, at));
    }
    if (!piece.change && model::hidden_kind(key) == model::Hidden::kCounter) {
        omit("release 1.0 reads no escrow counter of a primary keyspace; upgrade all nodes");
    }
    cursor_.scanned_until = std::max(cursor_.scanned_until, at);
    cursor_.scan = {ScanPlace::at(model::slot_of(key), model::scan_hash(key)),
                    piece.next.empty() ? Bytes() : std::move(key), std::move(piece.next)};
    if (piece.change) {
        piece.change->at = at;
        if (piece.change->event.empty()) {
            piece.change->event = kSnapshotEvent;
        }
        show_siblings(*piece.change);
        batch.add(*std::move(piece.change), cursor_);
    }
    co_return Result<void>();
}

}  // namespace distkv::service
