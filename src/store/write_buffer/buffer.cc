#include "write_buffer/buffer.h"

#include <xxhash.h>

#include <boost/sort/pdqsort/pdqsort.hpp>

#include "storage/change_set.h"
#include "storage/version_key.h"

namespace distkv::write_buffer {

using Kind = storage::Batch::Kind;
using storage::Cursor;
using storage::Lookup;
using storage::Presence;

namespace {

constexpr std::size_t kSpaceBytes = 4;  // A row begins with them (storage/version_key.h).
constexpr std::size_t kRowBytes = 64;   // What a row takes beside its name and value, roughly.

// What all rows of the row's key begin with; it ends with a zero. The store's own rows pass for one
// key. Empty: the row has no key.
ByteView key_of(ByteView row) {
    constexpr ByteView kOwn("\0\0\0\0", 4);
    return row.starts_with(kOwn) ? kOwn : row.substr(0, storage::key_extent(row).value_or(0));
}

// The first bytes as a number, which decides most comparisons without a look at the row.
std::uint64_t head_of(ByteView name) {
    static_assert(std::endian::native == std::endian::little);
    std::uint64_t head = 0;
    name.copy(reinterpret_cast<char*>(&head), sizeof(head));
    return std::byteswap(head);
}

struct SortedRow {
    std::uint64_t head;  // Eight bytes of its name.
    Buffer::Count row;
};

// Sorts by name, and then by age. The rows of a collection have long prefixes in common, so a run
// with one head is sorted again, by the first bytes in which its names differ.
void sort_rows(std::span<SortedRow> rows, const auto& name, int rounds_left) {
    constexpr std::size_t kFewRows = 8;
    // Long ascending runs would make std::sort fall back to a heap.
    boost::sort::pdqsort_branchless(
        rows.begin(), rows.end(),
        [](const SortedRow& a, const SortedRow& b) { return a.head < b.head; });
    for (auto next = rows.begin(); next != rows.end();) {
        const auto first = next;
        next = std::find_if(first, rows.end(),
                            [&](const SortedRow& row) { return row.head != first->head; });
        const std::span<SortedRow> run(first, next);
        if (run.size() <= kFewRows || rounds_left == 0) {
            boost::sort::pdqsort(first, next, [&](const SortedRow& a, const SortedRow& b) {
                return std::pair(name(a), a.row) < std::pair(name(b), b.row);
            });
            continue;
        }
        ByteView shared = name(*first);
        for (const SortedRow& row : run) {
            if (const ByteView its = name(row); !its.starts_with(shared)) {
                shared = {shared.begin(), std::ranges::mismatch(shared, its).in1};
            }
        }
        for (SortedRow& row : run) {
            row.head = head_of(name(row).substr(shared.size()));
        }
        sort_rows(run, name, rounds_left - 1);
    }
}

}  // namespace

Buffer::Buffer(std::size_t bytes_expected)
    : last_notes_(std::bit_ceil(bytes_expected / kRowBytes)) {}

void Buffer::add(const storage::Batch& batch) {
    rows_.reserve(std::bit_ceil(rows_.size() + batch.size()));
    notes_.reserve(std::bit_ceil(notes_.size() + 3 * batch.size()));
    for (const auto& [place, rows] : batch.folded()) {
        folded_.push_back({count() + place, rows});
        bytes_ += rows->bytes();
    }
    // The rows of one space come together, and so do those of one key.
    ByteView key;
    LastNotes* of_space = nullptr;
    LastNotes* of_key = nullptr;
    batch.for_each(keep(batch.all_bytes()), [&](const Change& change) {
        if (change.kind == Kind::kRemoveRange) {
            ranges_.push_back(count());
            rows_.push_back({change, true});
            return;
        }
        if (key.empty() || !change.key.starts_with(key)) {
            if (key.empty() || !change.key.starts_with(key.substr(0, kSpaceBytes))) {
                of_space = &last_notes(change.key.substr(0, kSpaceBytes));
            }
            key = key_of(change.key);
            of_key = &last_notes(key);
        }
        const ByteView part =
            key.size() > kSpaceBytes ? storage::part_of(change.key, key.size()) : key;
        if (part.size() > key.size()) {
            note(last_notes(part).of_part);
            note(of_key->of_whole);
        } else {
            note(of_key->of_part);
        }
        note(of_space->of_whole);
        rows_.push_back({change});
    });
    link_notes();
    bytes_ += batch.bytes() + batch.size() * kRowBytes;
}

ByteView Buffer::keep(ByteView bytes) {
    if (bytes.empty()) {
        return "";
    }
    char* const room = static_cast<char*>(memory_.allocate(bytes.size(), 1));
    return {room, bytes.copy(room, bytes.size())};
}

Buffer::LastNotes& Buffer::last_notes(ByteView prefix) {
    return last_notes_[XXH3_64bits(prefix.data(), prefix.size()) & (last_notes_.size() - 1)];
}

// Notes the row that is being added. `last` is seldom in the processor's cache, so it is only
// fetched here, and changed once the batch has been added.
void Buffer::note(Count& last) {
    __builtin_prefetch(&last);
    unlinked_.push_back(&last);
    notes_.push_back({.row = count(), .before = kNone});
}

void Buffer::link_notes() {
    auto next = static_cast<Count>(notes_.size() - unlinked_.size());
    for (Count* const last : unlinked_) {
        notes_[next].before = *last;
        *last = next++;
    }
    unlinked_.clear();
}

// ---- looking

bool Buffer::touches(ByteView from, ByteView until) {
    const auto is_below_until = [until](ByteView name) { return until.empty() || name < until; };
    bool may_have_rows = true;
    if (storage::is_of_one_part(from, until)) {
        may_have_rows = put_noted_in_order(last_notes(storage::part_of(from)).of_part);
    } else if (const ByteView key = key_of(from);
               !key.empty() && storage::ends_with_prefix(key, until)) {
        may_have_rows = put_noted_in_order(last_notes(key).of_part);
        may_have_rows |= put_noted_in_order(last_notes(key).of_whole);
    } else if (from.size() >= kSpaceBytes && until.starts_with(from.substr(0, kSpaceBytes))) {
        may_have_rows = put_noted_in_order(last_notes(from.substr(0, kSpaceBytes)).of_whole);
    } else {
        for (; in_order_until_ < count(); ++in_order_until_) {
            put_in_order(in_order_until_);
        }
    }
    const auto first = may_have_rows ? names_.lower_bound(from) : names_.end();
    return (first != names_.end() && is_below_until(first->first)) ||
           std::ranges::any_of(ranges_, [&](Count row) {
               return is_below_until(rows_[row].change.key) && from < rows_[row].change.value;
           });
}

// Older rows first, so that each name ends with its newest. False: no row has that prefix.
bool Buffer::put_noted_in_order(Count& last) {
    if (last == kNone) {
        return false;
    }
    for (Count at = std::exchange(last, kInOrder); at < kInOrder; at = notes_[at].before) {
        scratch_.push_back(notes_[at].row);
    }
    for (; !scratch_.empty(); scratch_.pop_back()) {
        put_in_order(scratch_.back());
    }
    return true;
}

void Buffer::put_in_order(Count row) {
    if (!std::exchange(rows_[row].is_in_order, true)) {
        Count& newest = names_.try_emplace(rows_[row].change.key, kNone).first->second;
        rows_[row].before = std::exchange(newest, row);
    }
}

const Buffer::Change* Buffer::newest(Names::const_iterator name, Count count) const {
    Count row = name->second;
    while (row != kNone && row >= count) {
        row = rows_[row].before;
    }
    const bool is_there = row != kNone && range_over(name->first, row, count) == nullptr;
    return is_there ? &rows_[row].change : nullptr;
}

std::optional<ByteView> Buffer::removed_until(ByteView name, Count count) const {
    const Change* const range = range_over(name, 0, count);
    return range == nullptr ? std::nullopt : std::optional(range->value);
}

// One of the changes from `from` to before `until` that removes a range with the name in it.
const Buffer::Change* Buffer::range_over(ByteView name, Count from, Count until) const {
    for (const Count row : ranges_) {
        const Change& range = rows_[row].change;
        if (from <= row && row < until && range.key <= name && name < range.value) {
            return &range;
        }
    }
    return nullptr;
}

bool Buffer::is_folded(ByteView from, ByteView until, Count count) const {
    return std::ranges::any_of(folded_, [&](const storage::Batch::Folded& folded) {
        return folded.place < count && folded.rows->touches(from, until);
    });
}

// ---- writing

Result<std::shared_ptr<Buffer>> Buffer::unfolded(Count count) const {
    storage::Batch batch;
    auto folded = folded_.begin();
    for (Count row = 0; row < count; ++row) {
        if (folded != folded_.end() && folded->place == row) {
            TRY((folded++)->rows->add_to(batch));
        } else {
            batch.add(rows_[row].change);
        }
    }
    auto buffer = std::make_shared<Buffer>(bytes_);
    buffer->add(batch);
    return buffer;
}

// Of a row it reads the change only: the reactor may be putting it in order.
std::vector<Buffer::Change> Buffer::sorted() const {
    CHECK(folded_.empty());
    std::vector<Change> changes;
    std::vector<SortedRow> places;
    changes.reserve(count());
    places.reserve(count());
    for (Count row = 0; row < count(); ++row) {
        const Change& change = rows_[row].change;
        if (change.kind == Kind::kRemoveRange) {
            changes.push_back(change);
        } else if (range_over(change.key, row, count()) == nullptr) {
            places.push_back({head_of(change.key), row});
        }
    }
    const auto name = [this](const SortedRow& place) { return rows_[place.row].change.key; };
    constexpr int kRoundsMax = 3;
    sort_rows(places, name, kRoundsMax);
    for (std::size_t i = 0; i < places.size(); ++i) {
        if (i + 1 == places.size() || places[i].head != places[i + 1].head ||
            name(places[i]) != name(places[i + 1])) {
            changes.push_back(rows_[places[i].row].change);
        }
    }
    return changes;
}

// ---- Layers

namespace {

class Merged : public Cursor {
public:
    Merged(Layer layer, std::unique_ptr<Cursor> below, storage::Range range)
        : layer_(std::move(layer)), below_(std::move(below)), range_(std::move(range)) {}

    Result<SeekResult> seek(ByteView key) override {
        const ByteView from = std::max(key, ByteView(range_.from));
        // If the cursor below is there already, a seek would pass the same removed rows again.
        const bool is_there = shows_own_ && own_->key < from &&
                              (below_is_ == SeekResult::kEnd || from <= below_->key());
        shows_own_ = false;
        name_ = layer_.buffer->names().lower_bound(from);
        find_own();
        below_is_ = is_there ? below_is_ : TRY(below_->seek(from));
        return settle();
    }
    Result<SeekResult> next() override {
        if (shows_own_) {
            TRY(pass_own());
        } else {
            CHECK(below_is_ == SeekResult::kAtKey);
            below_is_ = TRY(below_->next());
        }
        return settle();
    }
    [[nodiscard]] ByteView key() const override { return shows_own_ ? own_->key : below_->key(); }
    [[nodiscard]] ByteView value() const override {
        return shows_own_ ? own_->value : below_->value();
    }

private:
    [[nodiscard]] bool is_beyond(ByteView key) const {
        return !range_.until.empty() && key >= range_.until;
    }

    // Moves name_ on to the first name that the layer says something about.
    void find_own() {
        own_.reset();
        for (; name_ != layer_.buffer->names().end() && !is_beyond(name_->first); ++name_) {
            if (const Buffer::Change* const change = layer_.buffer->newest(name_, layer_.count)) {
                own_ = *change;
                return;
            }
        }
    }

    // Passes what the own change replaces too.
    Result<void> pass_own() {
        shows_own_ = false;
        if (below_is_ == SeekResult::kAtKey && below_->key() == own_->key) {
            below_is_ = TRY(below_->next());
        }
        ++name_;
        find_own();
        return {};
    }

    // Passes what is removed, and picks the side whose key comes first.
    Result<SeekResult> settle() {
        while (below_is_ != SeekResult::kWouldBlock) {
            shows_own_ = own_ && (below_is_ == SeekResult::kEnd || own_->key <= below_->key());
            if (shows_own_ && own_->kind == Kind::kPut) {
                return SeekResult::kAtKey;
            }
            if (shows_own_) {
                TRY(pass_own());
                continue;
            }
            const auto until = below_is_ == SeekResult::kAtKey
                                   ? layer_.buffer->removed_until(below_->key(), layer_.count)
                                   : std::nullopt;
            if (!until) {
                break;
            }
            below_is_ = is_beyond(*until) ? SeekResult::kEnd : TRY(below_->seek(*until));
        }
        shows_own_ = false;
        return below_is_;
    }

    Layer layer_;
    std::unique_ptr<Cursor> below_;
    storage::Range range_;
    SeekResult below_is_ = SeekResult::kEnd;
    Buffer::Names::const_iterator name_;
    std::optional<Buffer::Change> own_;  // Of name_. Nothing: the layer has no more in the range.
    bool shows_own_ = false;
};

}  // namespace

std::optional<Lookup> Layer::get(ByteView key) const {
    if (!buffer->touches(key, Bytes(key) + '\0')) {
        return std::nullopt;
    }
    const auto name = buffer->names().find(key);
    const auto* const change =
        name == buffer->names().end() ? nullptr : buffer->newest(name, count);
    if (change != nullptr && change->kind == Kind::kPut) {
        return Lookup{Presence::kFound, Bytes(change->value)};
    }
    const bool is_removed = change != nullptr || buffer->removed_until(key, count);
    return is_removed ? std::optional(Lookup{}) : std::nullopt;
}

std::unique_ptr<Cursor> Layer::over(std::unique_ptr<Cursor> below, storage::Range range) const {
    return std::make_unique<Merged>(*this, std::move(below), std::move(range));
}

}  // namespace distkv::write_buffer
