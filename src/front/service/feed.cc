#include "service/feed.h"

#include <queue>

#include "commands/words.h"
#include "model/slot.h"
#include "time/text.h"
#include "world/scope.h"

namespace distkv::service {

using model::JournalPage;
using model::JournalQuery;

namespace {

// The first page is sized for entries this large. It errs on the large side, since asking for
// another page costs as much as twenty changes.
constexpr std::size_t kUsualEntryBytes = 256;
constexpr std::size_t kFeedPageBytesMin = 1024;
constexpr std::size_t kFeedBatchBytesMax = std::size_t{2} << 20;  // One more step may follow.
constexpr std::size_t kFeedWorkMax = 20'000;                      // Changes that one call looks at.
constexpr std::size_t kWorkOfAPage = 16;
// A scan returns what it has after this time. Each of its steps may cross an ocean, and a consumer
// whose timeout ends before the batch is full would otherwise ask for the same keys for ever.
constexpr Duration kScanAnswersAfter = 1s;

FeedLoss loss_after(const FeedCursor& cursor, const model::Losses& losses, ByteView keyspace) {
    FeedLoss all{.revision = cursor.checked};
    for (const model::Losses::Loss& one : losses.all) {
        if (one.revision <= cursor.checked || one.keyspace != keyspace) {
            continue;
        }
        all.revision = std::max(all.revision, one.revision);
        if (one.region != model::RegionId{}) {
            all.drops_region = true;
            continue;
        }
        all.spoils_scan = all.spoils_scan || one.kept_until < cursor.scanned_until;
        if (!one.only_quorum) {  // A feed has shown only writes that the standbys had.
            all.kept_until = std::min(all.kept_until, one.kept_until);
        }
    }
    return all;
}

// Refuses a feed whose pattern may match keys of a child keyspace, because the parent's journal
// lacks them. Only the text before a pattern's first special character can rule out a prefix. The
// error does not name a child whose keys the reader may not see.
Result<void> check_wants_no_child(const Journal& journal, const Feed::Options& options) {
    const ByteView pattern = options.pattern;
    const ByteView fixed = pattern.substr(0, pattern.find_first_of("*?[\\"));
    std::string lacking;
    for (const auto& [name, prefix] : journal.children) {
        if (fixed.starts_with(prefix) || prefix.starts_with(fixed)) {
            lacking += lacking.empty() ? " " : " and ";
            lacking +=
                !options.shows || options.shows(std::max<ByteView>(fixed, prefix))
                    ? fmt::format("its child '{}' (prefix {})", name, commands::in_quotes(prefix))
                    : "a child";
        }
    }
    if (lacking.empty()) {
        return {};
    }
    return fail(Errc::kInvalid,
                "a feed, view or index of '{}' would lack the keys of{}; follow "
                "each child by its own name, and the parent with a pattern that "
                "begins otherwise, like 'user:*'",
                journal.name, lacking);
}

}  // namespace

bool FeedCursor::is_lost(const model::Losses& losses, ByteView keyspace_name) const {
    const FeedLoss loss = loss_after(*this, losses, keyspace_name);
    return loss.spoils_scan || Position::after(loss.kept_until) < next;
}

void Feed::Batch::add(model::Change change, const FeedCursor& after) {
    bytes += change.bytes();
    items.push_back({std::move(change), after});
}

bool Feed::Batch::is_full() const {
    return items.size() >= count || bytes >= kFeedBatchBytesMax || work >= kFeedWorkMax;
}

// Changes may fill half of the reply's limit; the rest is left for their encoding. The first change
// is always taken, so that the feed makes progress.
bool Feed::Batch::ends_before(std::size_t change_bytes) {
    if (reply_bytes_max != 0 && !items.empty() && bytes + change_bytes > reply_bytes_max / 2) {
        count = items.size();
    }
    return count == items.size();
}

bool Feed::shows(ByteView key) const {
    const SlotId slot = model::slot_of(key);
    return options_.slots.from <= slot && slot < options_.slots.until &&
           (options_.is_copy || !model::is_hidden(key)) && (!options_.shows || options_.shows(key));
}

// ---- Where it begins

Task<Result<void>> Feed::open(ByteView from) {
    const Journal journal = CO_TRY(cluster_.topology().journal_of(options_.context.keyspace));
    mode_ = journal.mode;
    cursor_ = {.cluster = cluster_.id(), .keyspace = journal.keyspace, .has_journal = false};
    static_cast<void>(list_sources());
    if (sources_.empty()) {
        co_return fail(Errc::kNotFound, "the keyspace has been dropped");
    }
    // A new cursor has seen nothing that is lost.
    cursor_.checked = CO_TRY(unchecked_loss()).revision;
    cursor_.has_journal = true;
    choose_region(journal);
    if (const auto given = FeedCursor::parse(from)) {
        cursor_ = *given;
        if (cursor_.trail && cursor_.trail->slots != options_.slots) {
            cursor_.trail.reset();
        }
    } else if (from == "snapshot" || (from == "scan" && options_.is_copy)) {
        cursor_.has_journal = journal.is_kept && from == "snapshot";
        choose_region(journal);
        begin_snapshot();
    } else if (from == "now") {
        CO_TRY(journal.is_kept);
        CO_TRY(co_await begin_now());
    } else if (const Result<Hlc> moment = time::parse_past(from, world_.wall_now())) {
        cursor_.next = FeedCursor::Position::after(*moment);
    } else {
        co_return fail(Errc::kInvalid,
                       "a feed begins now, with a snapshot, at a cursor, or at a moment; " +
                           moment.error().detail);
    }
    rewind();
    co_return Result<void>();
}

// Updates the list of partitions, and returns whether it has changed. After a split, pages that
// have just arrived may cover only the lower half, and the caller must discard them. The cursor
// stays valid, since it names no partition.
bool Feed::list_sources() {
    std::vector<model::SlotRange> now = cluster_.topology().partitions(cursor_.keyspace);
    std::erase_if(now, [this](model::SlotRange slots) {
        return slots.until <= options_.slots.from || options_.slots.until <= slots.from;
    });
    if (now.empty() || std::ranges::equal(now, sources_, {}, {}, &Source::slots) ||
        (!sources_.empty() && MUTANT(feed_ignores_splits))) {
        return false;
    }
    sources_.clear();
    for (const model::SlotRange slots : now) {
        sources_.push_back({slots});
    }
    rewind();
    return true;
}

// Returns the stamp at which a feed "from now" begins. Only a safe time is certain to be below all
// future writes. This waits until it has also passed all writes made so far.
Task<Result<Hlc>> Feed::find_now() {
    std::optional<Hlc> newest;
    for (const auto due = world_.mono_now() + kFeedStepTimeout; world_.mono_now() < due;
         co_await world_.sleep_for(kFeedLooksEvery)) {
        std::vector<JournalQuery> queries;
        for (Source& source : sources_) {
            source.until = time::kHlcMax;
            queries.push_back(query_for(source));
        }
        const std::vector<JournalPage> pages = CO_TRY(co_await ask(std::move(queries)));
        if (list_sources()) {
            continue;
        }
        newest = newest.value_or(
            std::max(options_.context.seen,
                     std::ranges::max_element(pages, {}, &JournalPage::newest)->newest));
        const Hlc safe = std::ranges::min_element(pages, {}, &JournalPage::until)->until;
        if (safe >= *newest && safe != Hlc{}) {
            co_return safe;
        }
    }
    co_return fail(Errc::kRetry, "a partition lags, or waits for a transaction to end");
}

void Feed::choose_region(const Journal& journal) {
    const model::RegionId own = options_.context.client.region;
    cursor_.region = !cursor_.has_journal || journal.regions.empty() ? model::RegionId{}
                     : std::ranges::contains(journal.regions, own)   ? own
                                                                     : journal.regions.front();
}

// The first pages give the cursor its trail.
Task<Result<void>> Feed::begin_now() {
    cursor_.next = FeedCursor::Position::after(CO_TRY(co_await find_now()));
    rewind();
    if (Batch none{1, 0}; cursor_.region != model::RegionId{}) {
        CO_TRY(co_await fill(none));
    }
    co_return Result<void>();
}

void Feed::begin_snapshot() {
    has_lost_trail_ = false;
    cursor_.trail.reset();
    cursor_.ahead.reset();
    cursor_.next = {};
    cursor_.scan = {model::ScanPlace::at(options_.slots.from)};
    cursor_.scanned_until = {};
}

void Feed::rewind() {
    for (Source& source : sources_) {
        source = {.slots = source.slots, .until = cursor_.passed()};
    }
}

// ---- Losses

// Returns the losses that the cursor has not been checked against. A replica refuses a query if it
// and this node disagree about the home. So by the time a page arrives, this node knows of every
// loss that the page reflects.
Result<FeedLoss> Feed::unchecked_loss() {
    const Journal journal = TRY(cluster_.topology().journal_of(options_.context.keyspace));
    if (cursor_.has_journal || !options_.is_copy) {
        TRY(journal.is_kept);
    }
    if (!options_.is_copy) {  // Backups and exports copy each child by itself.
        TRY(check_wants_no_child(journal, options_));
    }
    if (cursor_.cluster != cluster_.id() || cursor_.keyspace != journal.keyspace) {
        return fail(Errc::kInvalid,
                    "the cursor belongs to another keyspace, to one that was dropped, or to the "
                    "time before `distkv cluster recover`");
    }
    if (journal.revision < cursor_.checked) {
        return fail(Errc::kRetry, "this node has not heard of the last failover yet");
    }
    FeedLoss loss = loss_after(cursor_, cluster_.losses(), journal.name);
    if (!cursor_.has_journal) {
        return loss;
    }
    if (journal.regions.empty() != (cursor_.region == model::RegionId{})) {
        loss.ends_journal = "the keyspace has changed its mode";
    } else if (!journal.regions.empty() &&
               !std::ranges::contains(journal.regions, cursor_.region)) {
        loss.ends_journal = "the region that the feed has followed has left the keyspace";
    } else if (has_lost_trail_) {
        loss.ends_journal = "the region that the feed follows has lost or replaced its data";
    } else if (loss.drops_region && options_.is_copy && !journal.regions.empty()) {
        // That region's escrow rights are now frozen, but no change says so, so the copy must start
        // anew.
        loss.ends_journal = "another region has left the keyspace";
    }
    return loss;
}

// Returns nullopt until each partition has said which entries it has up to the cursor.
std::optional<FeedCursor::Trail> Feed::trail() {
    const Hlc reached = cursor_.reached();
    FeedCursor::Trail now{options_.slots};
    for (Source& source : sources_) {
        if (source.entries.empty() || source.until < reached) {
            return std::nullopt;
        }
        while (source.entries.size() > 1 && source.entries[1] <= reached) {
            source.entries.pop_front();
        }
        now.sum += source.entries.front().word;
    }
    return now;
}

Result<void> Feed::take(FeedLoss loss) {
    const FeedCursor::Position kept = FeedCursor::Position::after(loss.kept_until);
    const bool has_passed = kept < cursor_.next && !MUTANT(feed_hides_losses);
    cursor_.checked = loss.revision;
    if (loss.spoils_scan || !loss.ends_journal.empty()) {
        choose_region(TRY(cluster_.topology().journal_of(options_.context.keyspace)));
        begin_snapshot();
        return std::unexpected(model::lost_in_failover(fmt::format(
            "{}; undo all, and go on from {}",
            loss.ends_journal.empty() ? "a failover may have lost what the snapshot has shown"
                                      : loss.ends_journal,
            cursor_.text())));
    }
    cursor_.next = has_passed ? kept : cursor_.next;
    rewind();
    if (!has_passed) {
        return {};
    }
    return std::unexpected(model::lost_in_failover(
        fmt::format("a failover may have lost changes after {}; undo them, and go on from {}",
                    to_string(loss.kept_until), cursor_.text())));
}

// ---- Merging

// The second trail is checked before the items are returned. So the consumer gets nothing that the
// region could later lose without the cursor noticing.
Task<Result<std::vector<Feed::Item>>> Feed::next(std::size_t count, Duration patience) {
    CHECK(count > 0);
    const FeedCursor before = cursor_;
    std::vector<Item> items = CO_TRY(co_await gather(count, patience));
    if (const Result<void> checked = co_await check_ahead(); !checked) {
        cursor_ = before;
        rewind();
        if (has_lost_trail_) {
            CO_TRY(take(CO_TRY(unchecked_loss())));
        }
        co_return std::unexpected(checked.error());
    }
    for (Item& item : items) {
        item.after.keep_ahead(cursor_.ahead);
    }
    cursor_.keep_ahead(cursor_.ahead);
    co_return items;
}

// If an error occurs after some items were gathered, they are returned instead, since the cursor
// has already passed them. The next call meets the error again.
Task<Result<std::vector<Feed::Item>>> Feed::gather(std::size_t count, Duration patience) {
    const MonoTime due = world_.mono_now() + patience;
    const MonoTime scan_due = world_.mono_now() + kScanAnswersAfter;
    Batch batch{count, options_.context.reply_bytes_max};
    for (bool is_new_round = true;;) {
        const Result<FeedLoss> loss = unchecked_loss();
        if (!loss || loss->revision != cursor_.checked || !loss->ends_journal.empty()) {
            if (!batch.items.empty()) {
                break;
            }
            CO_TRY(take(CO_TRY(loss)));
        }
        is_new_round = !cursor_.scan && cursor_.has_journal && merge_round(batch, is_new_round);
        const bool is_late = cursor_.scan && !batch.items.empty() && world_.mono_now() >= scan_due;
        if (batch.is_full() || is_late || (!cursor_.scan && !cursor_.has_journal) ||
            (is_new_round && (!batch.items.empty() || world_.mono_now() >= due))) {
            break;
        }
        if (is_new_round) {
            batch.work = 0;
            co_await world_.sleep_until(std::min(due, world_.mono_now() + kFeedLooksEvery));
            continue;
        }
        Task<Result<void>> step = cursor_.scan ? scan_on(batch) : fill(batch);
        if (const Result<void> done = co_await std::move(step); !done) {
            if (batch.items.empty()) {
                CO_TRY(done);
            }
            break;
        }
    }
    co_return std::move(batch.items);
}

// Merges what has arrived. A *round* reads each partition up to its safe time. Returns whether this
// round has ended.
bool Feed::merge_round(Batch& batch, bool is_new_round) {
    for (Source& source : sources_) {
        source.is_at_end = source.is_at_end && !is_new_round;
    }
    merge(batch);
    const Hlc least = std::ranges::min_element(sources_, {}, &Source::until)->until;
    return std::ranges::any_of(
        sources_, [least](const Source& one) { return one.until == least && one.is_at_end; });
}

void Feed::merge(Batch& batch) {
    const Hlc least = std::ranges::min_element(sources_, {}, &Source::until)->until;
    using Head = std::pair<FeedCursor::Position, std::size_t>;
    std::priority_queue<Head, std::vector<Head>, std::greater<>> heads;
    const auto offer = [&](std::size_t i) {
        if (!sources_[i].waiting.empty() && sources_[i].waiting.front().first.at <= least) {
            heads.emplace(sources_[i].waiting.front().first, i);
        }
    };
    for (std::size_t i = 0; i < sources_.size(); ++i) {
        offer(i);
    }
    for (; !batch.is_full(); ++batch.work) {
        if (heads.empty()) {
            cursor_.next = std::max(cursor_.next, FeedCursor::Position::after(least));
            cursor_.trail = trail().or_else([this] { return cursor_.trail; });
            return;
        }
        const std::size_t first = heads.top().second;
        Source& source = sources_[first];
        auto& [place, change] = source.waiting.front();
        if (batch.ends_before(change.bytes())) {
            return;
        }
        cursor_.next = {place.at, place.slot, place.number + 1};
        cursor_.trail = trail();
        if (change.begins_backlog()) {
            cursor_.scanned_until = std::max(cursor_.scanned_until, change.cause);
        }
        show_siblings(change);
        if (change.is_flush() || shows(change.key)) {
            batch.add(std::move(change), cursor_);
        }
        source.waiting.pop_front();
        heads.pop();
        offer(first);
    }
}

// Asks for more pages. They begin small, because a call may use few changes of each partition. Only
// the partition that holds all others back may return a change of any size, which bounds the feed's
// memory.
Task<Result<void>> Feed::fill(Batch& batch) {
    const Source* const last = &*std::ranges::min_element(sources_, {}, &Source::until);
    CHECK(last->waiting.empty());
    CHECK(!last->is_at_end, "the partition that holds the others back is asked");
    const std::size_t first_bytes =
        std::max(kFeedPageBytesMin, batch.count * kUsualEntryBytes / sources_.size());
    std::vector<Source*> asked;
    std::vector<JournalQuery> queries;
    for (Source& source : sources_) {
        if (source.waiting.empty() && !source.is_at_end) {
            source.bytes_max = std::clamp<std::uint64_t>(2 * source.bytes_max, first_bytes,
                                                         model::kJournalPageBytesMax);
            asked.push_back(&source);
            queries.push_back(query_for(source));
            // Pages shrink as the batch fills, since the consumer may never ask for what is left
            // over.
            queries.back().bytes_max =
                std::max(kFeedPageBytesMin,
                         source.bytes_max - (source.bytes_max * batch.items.size() / batch.count));
            queries.back().insists = &source == last;
        }
    }
    std::vector<JournalPage> pages = CO_TRY(co_await ask(std::move(queries)));
    batch.work += kWorkOfAPage * pages.size();
    if (list_sources()) {
        co_return Result<void>();
    }
    for (std::size_t i = 0; i < pages.size(); ++i) {
        take(*asked[i], std::move(pages[i]));
    }
    if (const auto found = trail()) {
        has_lost_trail_ = has_lost_trail_ || cursor_.trail.value_or(*found) != *found;
        cursor_.trail = cursor_.trail.value_or(*found);
    }
    co_return Result<void>();
}

// A flush covers a range of slots, and after a split each half serves its part of that range. So a
// flush has the position of its last slot: a cursor behind the whole is then behind both parts.
// A feed of some slots reports only those as flushed. The others may belong to a consumer that is
// further ahead, and has written their later changes already.
void Feed::take(Source& source, JournalPage page) {
    if (!source.entries.empty() && !page.entries.empty()) {
        has_lost_trail_ = has_lost_trail_ || source.entries.back() != page.entries.front();
        source.entries.pop_back();
    }
    source.entries.append_range(page.entries);
    FeedCursor::Position place;
    for (model::Change& change : page.changes) {
        SlotId slot = change.slot;
        if (change.is_flush()) {
            change.slot = std::max(change.slot, options_.slots.from);
            change.flushed_until = std::min(change.flushed_until, options_.slots.until);
            slot = {change.flushed_until.value - 1};
        }
        const bool is_beside = place.at == change.at && place.slot == slot;
        place = {change.at, slot, is_beside ? place.number + 1 : 0};
        if (place >= cursor_.next) {
            source.waiting.emplace_back(place, std::move(change));
        }
    }
    source.until = std::max(source.until, page.until);
    source.is_at_end = !page.has_more;
}

JournalQuery Feed::query_for(const Source& source) const {
    // `seen` is not zero, because the epoch is checked only for a session that has seen something.
    return {.context = {.keyspace = cursor_.keyspace,
                        .level = model::Level::kPrefix,
                        .seen = Hlc{1},
                        .client = options_.context.client,
                        .passes_closed = options_.context.passes_closed,
                        .budget = options_.context.budget,
                        .only_region = cursor_.region},
            .slot = source.slots.from,
            .after = source.until,
            .bytes_max = source.bytes_max};
}

Task<Result<std::vector<JournalPage>>> Feed::ask(std::vector<JournalQuery> queries) {
    std::vector<JournalPage> pages(queries.size());
    Result<void> outcome;
    world::Scope calls(world_.scheduler());
    const auto ask_one = [&](std::size_t i) -> Task<void> {
        queries[i].context.budget = time::Budget::starting(world_.mono_now(), kFeedStepTimeout);
        Result<JournalPage> page = co_await cluster_.scans().read_journal(std::move(queries[i]));
        if (page) {
            pages[i] = *std::move(page);
        } else if (outcome) {
            outcome = std::unexpected(std::move(page).error());
        }
    };
    for (std::size_t i = 0; i < queries.size(); ++i) {
        calls.spawn("read_journal", ask_one(i));
    }
    co_await calls.join();
    CO_TRY(outcome);
    co_return pages;
}

// The cursor of a feed as bytes, which views store, and as the text that clients get.

void fields(auto& f, base::Like<FeedCursor> auto& cursor) {
    const auto version = f.version(cursor.region == model::RegionId{} ? 1 : 2, 2);
    f(cursor.cluster, cursor.keyspace, cursor.checked, cursor.next.at, cursor.next.slot,
      cursor.next.number, cursor.scanned_until.word, cursor.has_journal);
    f.maybe(cursor.scan, "scans", [](auto& f, auto& scan) {
        f(scan.place.word);
        f.bytes(scan.key, base::limits::kKeyBytesMax);
        f.bytes(scan.piece, 2 * base::limits::kElementBytesMax);
    });
    if (version == 2) {
        f(cursor.region);
        f.check(cursor.region != model::RegionId{}, "version 2 names a region");
        f.maybe(cursor.trail, "has a trail",
                [](auto& f, auto& trail) { f(trail.slots.from, trail.slots.until, trail.sum); });
        f.maybe(cursor.ahead, "is ahead", [](auto& f, auto& ahead) { f(ahead.until, ahead.sum); });
    }
    f.check(cursor.next.at != Hlc{} || cursor.scan || !cursor.has_journal, "it stands nowhere");
}

std::string FeedCursor::text() const {
    return base::hex(base::to_bytes(*this));
}

std::optional<Bytes> from_hex(ByteView text) {
    Bytes bytes;
    for (std::size_t i = 0; i < text.size(); i += 2) {
        bytes += static_cast<char>(base::to_number<unsigned>(text.substr(i, 2), 16).value_or(0));
    }
    return base::hex(bytes) == text ? std::optional(bytes) : std::nullopt;
}

std::optional<FeedCursor> FeedCursor::parse(ByteView text) {
    const Result<FeedCursor> cursor = base::from_bytes<FeedCursor>(from_hex(text).value_or(""));
    return cursor ? std::optional(*cursor) : std::nullopt;
}

void FeedCursor::encode(base::Encoder& out) const {
    base::write_fields(out, *this);
}

Result<FeedCursor> FeedCursor::decode(base::Decoder& in) {
    return base::read_fields<FeedCursor>(in);
}

}  // namespace distkv::service
