#include "partition/read/scan_walk.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "storage/version_key.h"

namespace distkv::partition {

using model::ScanPlace;

namespace {

constexpr storage::PageLimit kLookAtOnce{.items = 1000, .looked_at = 2000};
// Hidden keys are at the end of their slots. So their scan seeks often, and reads little each time.
constexpr storage::PageLimit kLookBetweenSeeks{.items = 8, .looked_at = 64};
constexpr int kSeeksAtOnce = 128;

}  // namespace

base::Result<Attempt> ScanWalk::go_on(storage::Engine& engine, model::SlotId until) {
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
        auto found = TRY(storage::scan_keys(
            engine, rows, as_of, scan_.hidden ? kLookBetweenSeeks : kLookAtOnce, nullptr));
        bool full = false;
        for (auto key = found.items.begin(); key != found.items.end() && !full; ++key) {
            full = !take(std::move(*key));
        }
        if (full || !found.next) {
            return end() ? Attempt{Scanned{}} : Attempt{Yield{}};
        }
        at = *std::move(found.next);
        if (!found.missing.from.empty()) {
            return Attempt{NeedsRows{{std::move(found.missing)}}};
        }
    }
    return Attempt{Yield{}};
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
    const bool is_cut = page.keys.size() >= model::kScanKeysMax || bytes_ >= scan_.bytes_max;
    if (is_cut && !new_slot) {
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
        bytes_ += scan_.is_for_copy ? key.bytes : key.name.key.size();
        page.keys.push_back(
            {.key = std::move(key.name.key), .type = static_cast<std::uint8_t>(key.type)});
    }
    return true;
}

bool ScanWalk::end() {
    if (std::exchange(finds_, false)) {
        at.clear();
        slot_ = scan_.from.slot();
        return false;
    }
    return true;
}

}  // namespace distkv::partition
