#include "partition/machine/past.h"

namespace distkv::partition {

namespace {

// A chunk is removed as a whole, once its last version may go. So it must span little time.
constexpr std::size_t kChunkBytes = std::size_t{32} << 10;
constexpr Duration kChunkSpan = std::chrono::milliseconds(500);

// For a keyspace that keeps no history: long enough to read several keys as of one moment.
constexpr Duration kShortHistory = 3s;

}  // namespace

Duration kept_for(std::uint64_t millis) {
    constexpr auto kMillisMax = static_cast<std::uint64_t>(Duration::max() / 1ms);
    return std::max<Duration>(kShortHistory, 1ms * std::min(millis, kMillisMax));
}

void Past::note(Hlc at, std::span<const storage::EncodedChange> changes,
                std::optional<std::uint64_t> epoch, bool is_transacted) {
    CHECK(noted_.view().empty(), "names go under the stamp of their own entry");
    std::uint64_t piece = 0;
    for (const storage::EncodedChange& change : changes) {
        storage::encode_superseded(change, noted_);
        if (is_transacted && noted_.view().size() > kChunkBytes) {
            take_noted(at, epoch, piece++);
        }
    }
    if (!noted_.view().empty()) {
        take_noted(at, epoch, piece);
    }
}

// A large transaction fills several chunks with one stamp. Their rows need distinct names in the
// right order, so the number of the piece is added to `first`.
void Past::take_noted(Hlc at, std::optional<std::uint64_t> epoch, std::uint64_t piece) {
    const ByteView names = noted_.view();
    CHECK(!names.empty());
    if (chunks_.empty() || chunks_.back().names.size() + names.size() > kChunkBytes ||
        at >= chunks_.back().first.ahead_by(kChunkSpan) ||
        chunks_.back().has_epochs != epoch.has_value()) {
        chunks_.push_back({.first = {at.word + piece}, .has_epochs = epoch.has_value()});
    }
    Chunk& chunk = chunks_.back();
    base::Encoder head;
    if (epoch) {
        if (chunk.names.empty()) {
            head.varint(model::kSlots);
        }
        head.varint(*epoch);
        head.fixed(at.word);
        head.varint(names.size());
    }
    bytes_ += head.view().size() + names.size();
    chunk.names.append(head.view()).append(names);
    chunk.last = at;
    noted_.clear();
}

Result<void> Past::remove(ByteView names, model::SpaceId space, const Cuts& cuts,
                          storage::Batch& batch) {
    base::Decoder in(names);
    if (TRY(in.varint()) != model::kSlots) {
        return storage::remove_superseded(names, space, batch);
    }
    while (!in.rest().empty()) {
        const std::uint64_t epoch = TRY(in.varint());
        const Hlc at{TRY(in.fixed<std::uint64_t>())};
        const ByteView its = TRY(in.bytes(names.size()));
        if (!cuts.took_back(epoch, at) || MUTANT(partition_trims_what_shows_again)) {
            TRY(storage::remove_superseded(its, space, batch));
        }
    }
    return {};
}

void Past::write_down(GroupId group, storage::Batch& batch) const {
    for (const Chunk& chunk : chunks_) {
        CHECK(!chunk.names.empty());
        batch.put(storage::past_key(group, chunk.last, chunk.first), chunk.names);
    }
}

const Past::Chunk* Past::due(Hlc until) const {
    return !chunks_.empty() && chunks_.front().last <= until ? &chunks_.front() : nullptr;
}

void Past::drop_first() {
    CHECK(!chunks_.empty());
    CHECK(bytes_ >= chunks_.front().names.size());
    bytes_ -= chunks_.front().names.size();
    chunks_.pop_front();
    CHECK(!chunks_.empty() || bytes_ == 0);
}

Result<void> Past::open(ByteView threshold, GroupId id) {
    if (!threshold.empty()) {
        kept_from_ = std::max(kept_from_, TRY(storage::decode_threshold(threshold)).newest());
        written_from_ = storage::past_rows(id).from;
    }
    return {};
}

void Past::note_written_down(GroupId id) {
    if (!empty() && written_from_.empty()) {
        written_from_ = storage::past_rows(id).from;
    }
    forget();
}

void Past::note_written_with_entries(GroupId id, bool are_rows_new) {
    if (are_rows_new || written_from_.empty()) {
        written_from_ = storage::past_rows(id).from;
    }
    forget();
}

Result<void> Past::check(Hlc as_of) const {
    if (kept_from_ != Hlc{} && as_of >= kept_from_) {
        return {};
    }
    return fail(Errc::kInvalid, kept_from_ == Hlc{}
                                    ? "no history is kept yet"
                                    : fmt::format("history begins at {}; {} is too old",
                                                  kept_from_.physical(), as_of.physical()));
}

// Chunks in the engine are older than those in memory. The batch that removes versions also writes
// where the past now begins, so that no read goes where versions are missing.
Result<Past::Trimmed> Past::trim(storage::Engine& engine, const GroupRows& rows, const Record& now,
                                 Hlc until) {
    if (!now.state.is_home() && now.cuts.firm < now.seen.newest() &&
        !MUTANT(partition_trims_before_it_is_firm)) {
        until = std::min(until, now.cuts.firm);
    }
    storage::Batch batch;
    batch.set_rows_at_once(engine.rows_at_once());
    Hlc last;
    const storage::Range written{written_from_, storage::past_rows(rows.id(now.state)).until};
    if (!written_from_.empty()) {
        const storage::First first = TRY(engine.first(written.from, written.until));
        if (first.presence == storage::Presence::kWouldBlock) {
            return Trimmed{.all = false, .missing = written};
        }
        if (first.presence == storage::Presence::kFound) {
            last = TRY(storage::last_of_past_key(first.key));
            if (last > until) {
                return Trimmed{.all = true, .missing = {}};
            }
            TRY(remove(first.value, now.state.space(), now.cuts, batch));
            written_from_ = Bytes(first.key);
            batch.remove(written_from_);
        } else {
            written_from_.clear();
        }
    }
    const bool from_memory = batch.empty();
    if (from_memory) {
        CHECK(written_from_.empty(), "versions are removed oldest first");
        const Chunk* const chunk = due(until);
        if (chunk == nullptr) {
            return Trimmed{.all = true, .missing = {}};
        }
        last = chunk->last;
        TRY(remove(chunk->names, now.state.space(), now.cuts, batch));
    }
    CHECK(last <= until);
    if (!MUTANT(partition_forgets_where_the_past_begins)) {
        rows.put_past_from(std::max(last, kept_from_), now.state, batch);
    }
    static_cast<void>(TRY(engine.apply(batch)));
    kept_from_ = std::max(last, kept_from_);
    if (from_memory) {
        drop_first();
    }
    return Trimmed{};
}

}  // namespace distkv::partition
