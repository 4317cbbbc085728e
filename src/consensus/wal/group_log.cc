#include "wal/group_log.h"

namespace distkv::wal {

std::optional<Bytes> GroupLog::note(std::uint64_t number) const {
    const auto found = notes_.find(number);
    return found == notes_.end() || found->second.value.empty()
               ? std::nullopt
               : std::optional(found->second.value);
}

std::vector<std::uint64_t> GroupLog::notes() const {
    std::vector<std::uint64_t> numbers;
    for (const auto& [number, note] : notes_) {
        if (!note.value.empty()) {
            numbers.push_back(number);
        }
    }
    return numbers;
}

const EntryLocation* GroupLog::entry(std::uint64_t index) const {
    return index < first() || index <= base_ || index > last() ? nullptr
                                                               : &entries_[index - base_ - 1];
}

std::vector<IndexRange> GroupLog::holes() const {
    std::vector<IndexRange> holes;
    if (base_ > cut_.index) {
        holes.push_back({first(), base_});
    }
    for (std::uint64_t index = base_ + 1; index <= last(); ++index) {
        if (entry(index)->there()) {
            continue;
        }
        if (!holes.empty() && holes.back().last + 1 == index) {
            holes.back().last = index;
        } else {
            holes.push_back({index, index});
        }
    }
    return holes;
}

void GroupLog::apply(const Record& record, Location at, std::size_t size,
                     LocationObserver& observer) {
    CHECK(record.group == group_);
    switch (record.kind) {
        case RecordKind::kEntry:
            put_entry(record, at, size, observer);
            break;
        case RecordKind::kCopy:
            put_copy(record, at, size, observer);
            break;
        case RecordKind::kTruncate:
            truncate(record.index, observer);
            break;
        case RecordKind::kCut:
            cut_to(record, at, size, observer);
            break;
        case RecordKind::kHardState:
            if (const auto state = decode_hard_state(record)) {
                replace(hard_state_, *state, at, size, observer);
                hard_state_lost_ = false;
            } else {
                lose({record.kind, group_, 0, 0}, observer);
            }
            break;
        case RecordKind::kNote:
            put_note(record, at, size, observer);
            break;
        case RecordKind::kForget:
            CHECK(false, "a forgotten group has no log");
    }
}

// Gaps arise only where records were lost, or where older entries come later in the log as copies.
// At the end of a scan, only the gaps from damage are left.
EntryLocation& GroupLog::slot(std::uint64_t index) {
    CHECK(index >= first());
    if (entries_.empty()) {
        base_ = index - 1;
    }
    while (index <= base_) {
        entries_.emplace_front();
        --base_;
    }
    while (last() < index) {
        entries_.emplace_back();
    }
    return entries_[index - base_ - 1];
}

void GroupLog::fill(EntryLocation& slot, const Record& record, Location at, std::size_t size,
                    LocationObserver& observer) {
    release(slot, observer);
    slot = {record.term, at, static_cast<std::uint32_t>(size), nullptr};
    observer.placed(group_, at, size);
}

void GroupLog::release(EntryLocation& slot, LocationObserver& observer) {
    if (slot.there()) {
        observer.released(group_, slot.at, slot.size);
    }
}

void GroupLog::put_entry(const Record& record, Location at, std::size_t size,
                         LocationObserver& observer) {
    if (record.index < first()) {
        return;  // Cut meanwhile.
    }
    truncate(record.index, observer);
    fill(slot(record.index), record, at, size, observer);
}

void GroupLog::put_copy(const Record& record, Location at, std::size_t size,
                        LocationObserver& observer) {
    if (record.index < first()) {
        return;
    }
    EntryLocation& place = slot(record.index);
    if (!place.there() || place.term == record.term) {
        const auto cached = std::move(place.cached);
        fill(place, record, at, size, observer);
        place.cached = cached;
    }
}

void GroupLog::truncate(std::uint64_t from, LocationObserver& observer) {
    while (!entries_.empty() && last() >= from) {
        release(entries_.back(), observer);
        entries_.pop_back();
    }
    if (entries_.empty() && from <= base_) {
        base_ = std::max(cut_.index, from == 0 ? 0 : from - 1);
    }
}

void GroupLog::cut_to(const Record& record, Location at, std::size_t size,
                      LocationObserver& observer) {
    const Cut cut{record.index, record.term};
    if (cut.index < cut_.index) {
        return;
    }
    replace(cut_placed_, cut, at, size, observer);
    cut_ = cut;
    cut_lost_ = false;
    while (!entries_.empty() && base_ < cut.index) {
        release(entries_.front(), observer);
        entries_.pop_front();
        ++base_;
    }
    if (entries_.empty()) {
        base_ = cut.index;
    }
}

void GroupLog::put_note(const Record& record, Location at, std::size_t size,
                        LocationObserver& observer) {
    Placed<Bytes>& note = notes_[record.index];
    replace(note, record.body, at, size, observer);
    notes_lost_.erase(record.index);
    // An empty one stays as long as its segment does, since an older one that is not empty may
    // stand before it: see free_segment().
}

template <class T>
void GroupLog::replace(Placed<T>& placed, T value, Location at, std::size_t size,
                       LocationObserver& observer) {
    outdate(placed, observer);
    placed = {std::move(value), at, size};
    observer.placed(group_, at, size);
}

// ---- damage

// An older record is no substitute for a lost one: if it were copied forward, it would pass for the
// newest.
template <class T>
void GroupLog::outdate(Placed<T>& placed, LocationObserver& observer) {
    if (placed.size > 0) {
        observer.released(group_, placed.at, placed.size);
    }
    placed.at = {};
    placed.size = 0;
}

void GroupLog::lose(const SummaryLine& line, LocationObserver& observer) {
    switch (line.kind) {
        case RecordKind::kEntry:
        case RecordKind::kCopy:
            lose_entries(line, observer);
            break;
        case RecordKind::kTruncate:
            truncate(line.first, observer);  // Its index is its whole content.
            break;
        case RecordKind::kCut:
            outdate(cut_placed_, observer);
            cut_lost_ = true;
            break;
        case RecordKind::kHardState:
            outdate(hard_state_, observer);
            hard_state_lost_ = true;
            break;
        case RecordKind::kNote:
            for (std::uint64_t number = line.first; number <= line.last; ++number) {
                outdate(notes_[number], observer);
                notes_lost_.insert(number);
            }
            break;
        case RecordKind::kForget:
            CHECK(false, "a forgotten group has no log");
    }
}

// Clears the slots: they hold older entries, not the lost ones.
void GroupLog::lose_entries(const SummaryLine& line, LocationObserver& observer) {
    for (std::uint64_t index = std::max(line.first, first()); index <= line.last; ++index) {
        if (line.kind == RecordKind::kEntry) {
            truncate(index, observer);
        }
        EntryLocation& place = slot(index);
        release(place, observer);
        place = {};
    }
}

void GroupLog::lose_entry(std::uint64_t index, LocationObserver& observer) {
    if (index >= first() && index > base_ && index <= last()) {
        EntryLocation& place = entries_[index - base_ - 1];
        release(place, observer);
        place = {};
    }
}

// ---- the cache

void GroupLog::cache(std::uint64_t index, std::shared_ptr<const Bytes> body) {
    CHECK(entry(index) != nullptr);
    entries_[index - base_ - 1].cached = std::move(body);
}

void GroupLog::uncache(std::uint64_t index, Location at) {
    if (const EntryLocation* const place = entry(index); place != nullptr && place->at == at) {
        entries_[index - base_ - 1].cached = nullptr;
    }
}

// ---- collection

void GroupLog::release_all(LocationObserver& observer) {
    truncate(0, observer);
    const auto drop = [&](const auto& placed) {
        if (placed.size > 0) {
            observer.released(group_, placed.at, placed.size);
        }
    };
    drop(cut_placed_);
    drop(hard_state_);
    for (const auto& [number, note] : notes_) {
        drop(note);
    }
}

Record GroupLog::cut_record() const {
    return {RecordKind::kCut, group_, cut_.index, cut_.term, {}};
}

Record GroupLog::hard_state_record() const {
    const HardState& state = hard_state_.value;
    return {RecordKind::kHardState, group_, 0, state.term, encode_hard_state(state)};
}

std::vector<GroupLog::Live> GroupLog::live_in(std::uint64_t segment) const {
    std::vector<Live> live;
    if (cut_placed_.size > 0 && cut_placed_.at.segment == segment) {
        live.push_back({cut_record(), cut_placed_.at});
    }
    if (hard_state_.size > 0 && hard_state_.at.segment == segment) {
        live.push_back({hard_state_record(), hard_state_.at});
    }
    for (const auto& [number, note] : notes_) {
        if (note.at.segment == segment && !note.value.empty()) {
            live.push_back({{RecordKind::kNote, group_, number, 0, note.value}, note.at});
        }
    }
    for (std::uint64_t index = base_ + 1; index <= last(); ++index) {
        const EntryLocation* const place = entry(index);
        if (place->there() && place->at.segment == segment) {
            live.push_back(
                {{RecordKind::kCopy, group_, index, place->term, {}}, place->at, place->size});
        }
    }
    return live;
}

void GroupLog::free_segment(std::uint64_t segment, LocationObserver& observer) {
    std::erase_if(notes_, [&](const auto& note) {
        const bool goes = note.second.value.empty() && note.second.at.segment == segment;
        if (goes) {
            observer.released(group_, note.second.at, note.second.size);
        }
        return goes;
    });
}

bool GroupLog::is_live(const Live& live) const {
    switch (live.record.kind) {
        case RecordKind::kCut:
            return cut_placed_.at == live.at;
        case RecordKind::kHardState:
            return hard_state_.at == live.at;
        case RecordKind::kNote: {
            const auto note = notes_.find(live.record.index);
            return note != notes_.end() && note->second.at == live.at;
        }
        case RecordKind::kCopy: {
            const EntryLocation* const place = entry(live.record.index);
            return place != nullptr && place->there() && place->at == live.at;
        }
        default:
            return false;
    }
}

}  // namespace distkv::wal
