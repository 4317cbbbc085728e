#include "storage/checksum.h"

#include <xxhash.h>

#include "crdt/merge.h"
#include "storage/key_load.h"

namespace distkv::storage {

void Checksum::add(const Checksum& other) {
    low += other.low;
    high += other.high + (low < other.low ? 1 : 0);
    keys += other.keys;
}

namespace {

Checksum hash_of(base::Encoder digest, ByteView key, std::uint64_t keys) {
    digest.bytes(key.substr(kSpaceBytes));
    const XXH128_hash_t hash = XXH3_128bits(digest.view().data(), digest.view().size());
    return {hash.high64, hash.low64, keys};
}

}  // namespace

void Summer::add(ByteView key, crdt::Effect cell) {
    if (key != key_) {
        end_key();
        key_ = key;
    }
    if (!crdt::has_element(cell.field.tag)) {
        core_.put(std::move(cell));
        return;
    }
    if (!element_.empty() && (element_.back().field.tag != cell.field.tag ||
                              element_.back().field.element != cell.field.element)) {
        end_element();
    }
    element_.push_back(std::move(cell));
}

void Summer::end_element() {
    base::Encoder digest;
    if (!element_.empty() && crdt::digest(element_, crdt::header_of(core_), digest)) {
        sum_.add(hash_of(std::move(digest), key_, 0));
        // No header clears the index of an active key. It outlives a deletion until it is swept.
        has_element_ = has_element_ || element_.front().field.tag != crdt::Tag::kIndex;
    }
    element_.clear();
}

void Summer::end_key() {
    end_element();
    base::Encoder digest;
    if (crdt::digest(core_, digest) || has_element_) {
        sum_.add(hash_of(std::move(digest), key_, 1));
    }
    core_ = {};
    has_element_ = false;
}

Checksum Summer::finish() {
    end_key();
    return sum_;
}

Result<ChecksumStep> checksum(Engine& engine, const Range& range, const model::VersionVector* as_of,
                              const Snapshot& at, std::size_t cells_max, Summer& into) {
    auto walk = TRY(VersionWalk::over(engine, range, &at, as_of));
    WalkResult place = TRY(walk.seek(range.from));
    for (std::size_t cells = 0; place == WalkResult::kAtCell || place == WalkResult::kAtSummary;
         ++cells) {
        if (cells == cells_max) {
            return ChecksumStep{.next = Bytes(walk.raw_key())};
        }
        if (place == WalkResult::kAtCell) {
            into.add(walk.raw_key().substr(0, TRY(extents_of(walk.raw_key())).key),
                     TRY(walk.cell()));
        }
        place = TRY(walk.next());
    }
    return place == WalkResult::kEnd ? ChecksumStep{}
                                     : ChecksumStep{walk.missing().from, walk.missing()};
}

}  // namespace distkv::storage
