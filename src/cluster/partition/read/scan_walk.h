// Cuts the keys of a partition into pages of a scan (model/scan.h). Private to the module.
#pragma once

#include "model/scan.h"
#include "partition/try_result.h"
#include "storage/scan.h"

namespace distkv::partition {

class ScanWalk {
public:
    explicit ScanWalk(const model::Scan& scan)
        : scan_(scan),
          slot_(scan.from.slot()),
          finds_(!scan.is_by_position && scan.from.hash() != 0) {}

    // Looks at some more keys of the slots below `until`. Returns Scanned if the page is complete.
    Result<TryResult> go_on(storage::Engine& engine, SlotId until);

    // Takes the next key in the order of the store. Returns false if the page ends before this key.
    bool take(storage::ScannedKey key);

    // Call at the end of the keys. Returns Yield if the resume key is gone; its slot starts over.
    Result<TryResult> end();

    // Where to resume in the store; empty means at the beginning of slot().
    Bytes at;
    [[nodiscard]] SlotId slot() const { return slot_; }

    Hlc as_of;             // One moment for the whole page: a later one would need a new promise.
    model::SpaceId space;  // `at` is a row of this one.

    model::ScanPage page;

private:
    storage::PageLimit next_look();
    [[nodiscard]] bool is_of_another_page(SlotId slot, ByteView key) const;
    bool add_by_position(model::ScannedKey key);
    void close_slot();

    model::Scan scan_;
    SlotId slot_;  // The slot of the last key.
    bool finds_;   // Still skipping keys, up to the one that ended the last page.
    std::size_t bytes_ = 0;
    std::size_t others_ = 0;      // Keys that it has passed because they are of another kind.
    std::size_t look_ahead_ = 1;  // The next look reads so many keys more than the page lacks.

    // In a scan by position, the keys of the present slot wait here until all of it has been read.
    std::multimap<std::uint64_t, model::ScannedKey> of_slot_;
    std::uint64_t until_position_ = model::kScanPositions;  // Falls when the page overflows.
};

}  // namespace distkv::partition
