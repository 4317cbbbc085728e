#include "partition/read/scan_walk.h"

#include <utility>

#include "base/check.h"

namespace distkv::partition {

using model::ScanPlace;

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
    if (new_slot && (is_cut || page.keys.size() >= scan_.keys_min)) {
        page.next = ScanPlace::at(key.name.slot);
        return false;
    }
    slot_ = key.name.slot;
    if (!key.expired) {
        bytes_ += key.name.key.size();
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
