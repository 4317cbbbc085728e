#include "partition/read/scan_walk.h"

#include "storage/version_key.h"

namespace distkv::partition {

using model::ScanPlace;

namespace {

constexpr storage::PageLimit kLookAtOnce{.items = 1000, .looked_at = 2000};
// Hidden keys are at the end of their slots. So their scan seeks often, and reads little each time.
constexpr storage::PageLimit kLookBetweenSeeks{.items = 8, .looked_at = 64};
constexpr int kSeeksAtOnce = 128;
// No cursor can point between keys of one position, so they may exceed the bytes of a page.
constexpr std::size_t kPositionBytesMax = 8 * model::kScanBytesMax;

}  // namespace

// Reading a key decodes its value, so the first look reads only what was asked for, and one key
// that shows whether the slot has ended.
storage::PageLimit ScanWalk::next_look() {
    const std::size_t lacking =
        scan_.keys_min - std::min(scan_.keys_min, page.keys.size() + of_slot_.size());
    const std::size_t most = kLookAtOnce.items;
    const std::size_t ahead = std::exchange(look_ahead_, std::min(most, 4 * look_ahead_));
    return {.items = std::min(lacking, most - ahead) + ahead, .looked_at = kLookAtOnce.looked_at};
}

Result<TryResult> ScanWalk::go_on(storage::Engine& engine, SlotId until) {
    for (int n = 0; n < (scan_.hidden ? kSeeksAtOnce : 1); ++n) {
        storage::Range rows = storage::slots(space, {slot_, until});
        if (!at.empty()) {
            rows.from = at;
        }
        if (scan_.hidden) {
            const model::KeyName first{space, storage::slot_of(rows.from),
                                       model::hidden_key(*scan_.hidden, {})};
            rows.from = std::max(rows.from, storage::key_prefix(first));
        }
        auto found = TRY(storage::scan_keys(engine, rows, as_of,
                                            scan_.hidden ? kLookBetweenSeeks : next_look(), nullptr,
                                            [this](const model::KeyName& name) {
                                                return is_of_another_page(name.slot, name.key);
                                            }));
        bool full = false;
        for (auto key = found.items.begin(); key != found.items.end() && !full; ++key) {
            full = !take(std::move(*key));
        }
        if (full || !found.next) {
            return end();
        }
        at = *std::move(found.next);
        if (!found.missing.from.empty()) {
            return TryResult{NeedsRows{{std::move(found.missing)}}};
        }
    }
    return TryResult{Yield{}};
}

bool ScanWalk::take(storage::ScannedKey key) {
    CHECK(!page.next, "a page that has ended takes no more keys");
    const bool new_slot = key.name.slot != slot_;
    if (finds_ && !new_slot) {
        finds_ = model::scan_hash(key.name.key) != scan_.from.hash();
        return true;
    }
    if (finds_) {
        return false;  // The resume key was not found; end() reports that.
    }
    if (new_slot) {
        close_slot();
        if (page.next) {
            return false;
        }
    }
    const bool is_cut = page.keys.size() >= model::kScanKeysMax || bytes_ >= scan_.bytes_max;
    if (is_cut && !new_slot && !scan_.is_by_position) {
        page.next = ScanPlace::at(slot_, model::scan_hash(page.keys.back().key));
        return false;
    }
    if (new_slot &&
        (is_cut || page.keys.size() >= scan_.keys_min || others_ >= model::kScanKeysMax)) {
        page.next = ScanPlace::at(key.name.slot);
        return false;
    }
    slot_ = key.name.slot;
    if (scan_.is_for_copy ? !model::is_copied(key.name.key)
                          : model::hidden_kind(key.name.key) != scan_.hidden) {
        ++others_;
    } else if (!key.expired) {
        model::ScannedKey found{std::move(key.name.key), static_cast<std::uint8_t>(key.type)};
        if (scan_.is_by_position) {
            return add_by_position(std::move(found));
        }
        bytes_ += scan_.is_for_copy ? key.bytes : found.key.size();
        page.keys.push_back(std::move(found));
    }
    return true;
}

bool ScanWalk::is_of_another_page(SlotId slot, ByteView key) const {
    if (!scan_.is_by_position || slot != slot_) {
        return false;
    }
    const std::uint64_t position = model::scan_hash(key) % model::kScanPositions;
    return ScanPlace::at(slot, position) < scan_.from || position >= until_position_;
}

// A slot that does not fit begins a page of its own, which keeps the lowest positions.
bool ScanWalk::add_by_position(model::ScannedKey key) {
    const std::uint64_t position = model::scan_hash(key.key) % model::kScanPositions;
    if (is_of_another_page(slot_, key.key)) {
        return true;
    }
    bytes_ += key.key.size();
    of_slot_.emplace(position, std::move(key));
    while (page.keys.size() + of_slot_.size() > model::kScanKeysMax || bytes_ > scan_.bytes_max) {
        if (!page.keys.empty()) {
            of_slot_.clear();
            page.next = ScanPlace::at(slot_);
            return false;
        }
        const std::uint64_t highest = of_slot_.rbegin()->first;
        if (highest == of_slot_.begin()->first) {
            return of_slot_.size() <= model::kScanKeysMax && bytes_ <= kPositionBytesMax;
        }
        for (auto one = of_slot_.lower_bound(highest); one != of_slot_.end();
             one = of_slot_.erase(one)) {
            bytes_ -= one->second.key.size();
        }
        until_position_ = highest;
    }
    return true;
}

void ScanWalk::close_slot() {
    for (auto& [position, key] : std::exchange(of_slot_, {})) {
        page.keys.push_back(std::move(key));
    }
    if (until_position_ < model::kScanPositions) {
        page.next = ScanPlace::at(slot_, until_position_);
    }
}

Result<TryResult> ScanWalk::end() {
    if (std::exchange(finds_, false)) {
        at.clear();
        slot_ = scan_.from.slot();
        return TryResult{Yield{}};
    }
    if (of_slot_.size() > model::kScanKeysMax ||
        (!of_slot_.empty() && bytes_ > kPositionBytesMax)) {
        return fail(Errc::kInvalid,
                    "slot " + std::to_string(slot_.value) +
                        " has more keys with the same hash than a page holds; list them with KEYS");
    }
    close_slot();
    return TryResult{Scanned{}};
}

}  // namespace distkv::partition
