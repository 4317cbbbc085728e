#include "storage/version_walk.h"

#include "crdt/merge.h"

namespace distkv::storage {

VersionWalk::VersionWalk(std::unique_ptr<Cursor> cursor, Range range,
                         const model::VersionVector* as_of)
    : cursor_(std::move(cursor)), range_(std::move(range)), as_of_(as_of) {
    if (as_of_ != nullptr) {
        newest_wanted_ = {};
        for (const auto& [origin, stamp] : as_of_->entries()) {
            newest_wanted_ = std::max(newest_wanted_, stamp);
        }
    }
}

Result<VersionWalk> VersionWalk::over(Engine& engine, Range range, const Snapshot* at,
                                      const model::VersionVector* as_of) {
    auto cursor = TRY(engine.cursor(range, at));
    return VersionWalk(std::move(cursor), std::move(range), as_of);
}

Result<WalkResult> VersionWalk::seek(ByteView from) {
    wanted_ = Bytes(from);
    const Cursor::SeekResult place = TRY(cursor_->seek(wanted_));
    if (place != Cursor::SeekResult::kAtKey) {
        return place == Cursor::SeekResult::kEnd ? WalkResult::kEnd : WalkResult::kWouldBlock;
    }
    return settle();
}

// Moves the cursor from the first version or summary that may count to the one that does.
Result<WalkResult> VersionWalk::settle() {
    for (;;) {
        const VersionKey at = TRY(key());
        if (at.is_summary()) {
            return WalkResult::kAtSummary;
        }
        if (as_of_ == nullptr || as_of_->covers(at.dot)) {
            return WalkResult::kAtCell;
        }
        const ByteView field = raw_key().substr(0, TRY(extents_of(raw_key())).field);
        // For an owned cell the wanted version is known exactly. For a shared cell, only the stamp
        // at which to start looking is known.
        const Hlc stamp =
            crdt::is_shared(at.field.tag) ? newest_wanted_ : as_of_->of(at.field.owner);
        Bytes target = versions_from(Bytes(field), stamp);
        if (stamp == Hlc{}) {
            target = behind(Bytes(field));
        }
        Cursor::SeekResult place = Cursor::SeekResult::kEnd;
        if (target <= raw_key()) {
            wanted_ = Bytes(raw_key()) + '\0';
            place = TRY(cursor_->next());
        } else {
            wanted_ = std::move(target);
            place = TRY(cursor_->seek(wanted_));
        }
        if (place != Cursor::SeekResult::kAtKey) {
            return place == Cursor::SeekResult::kEnd ? WalkResult::kEnd : WalkResult::kWouldBlock;
        }
    }
}

Result<WalkResult> VersionWalk::next() {
    return seek(behind(Bytes(raw_key().substr(0, TRY(extents_of(raw_key())).field))));
}

Result<WalkResult> VersionWalk::next_key() {
    return seek(behind(Bytes(raw_key().substr(0, TRY(extents_of(raw_key())).key))));
}

Result<crdt::Effect> decode_effect(VersionKey key, ByteView value) {
    crdt::Cell cell = TRY(crdt::decode_cell(value, key.dot));
    TRY(crdt::check_cell(key.field, cell));
    return crdt::Effect{std::move(key.field), std::move(cell)};
}

Result<crdt::Effect> VersionWalk::cell() const {
    return decode_effect(TRY(key()), raw_value());
}

}  // namespace distkv::storage
