// Logical checksums of the keys of a range as of a vector. They do not depend on the engine, on
// collection or on compaction. Replicas and regions compare these, never bytes on disk.
//
// The space of the rows (model/key_name.h, SpaceId) does not count: it differs between regions.
//
// The sums of subranges add up to the sum of the whole, so a difference is found by bisection.
#pragma once

#include "crdt/key_state.h"
#include "model/key_name.h"
#include "model/version_vector.h"
#include "storage/engine.h"

namespace distkv::storage {

struct Checksum {
    std::uint64_t high = 0;
    std::uint64_t low = 0;
    std::uint64_t keys = 0;  // Keys that have something live.

    void add(const Checksum& other);
    bool operator==(const Checksum&) const = default;
};

// Sums cells that come in the order of the store. It holds a key's core and one element, so a key
// may have any size.
class Summer {
public:
    // `key` is the key's prefix in the store.
    void add(ByteView key, crdt::Effect cell);
    Checksum finish();

private:
    void end_element();
    void end_key();

    Checksum sum_;
    Bytes key_;
    crdt::KeyState core_;
    crdt::Effects element_;
    bool has_element_ = false;  // The key has a live element.
};

struct ChecksumStep {
    std::optional<Bytes> next;  // Where to resume; nullopt if the range is done.
    Range missing;              // Not empty: bring this into memory first.
};

// Adds up to `cells_max` cells, at least one. `as_of` must be readable (version_key.h), or null for
// the newest versions. Use one snapshot for all steps of a sum: collection may run meanwhile.
Result<ChecksumStep> checksum(Engine& engine, const Range& range, const model::VersionVector* as_of,
                              const Snapshot& at, std::size_t cells_max, Summer& into);

}  // namespace distkv::storage
