// The checksum of a replica at one index of its group's log. It is equal on all replicas, unless
// one of them is damaged.
//
//     byte version, 1; varint index; 8 bytes high, 8 bytes low; varint keys; varint keys counted
#pragma once

#include "partition/machine/store.h"
#include "partition/state/group_state.h"
#include "storage/checksum.h"

namespace distkv::partition {

struct Sum {
    std::uint64_t index = 0;
    storage::Checksum of;

    // The key count in the replica's own record. If it differs from the keys found, the replica is
    // certainly damaged, even if other replicas agree with it.
    std::uint64_t keys_counted = 0;

    [[nodiscard]] bool is_sound() const { return keys_counted == of.keys; }
    bool operator==(const Sum&) const = default;
};

// Sums up the state's slots in the snapshot. It takes the newest version of each cell, as reads do.
// So it also finds a row that no entry of the log has written.
Task<Result<storage::Checksum>> sum_up(Store& store, GroupState state, const storage::Snapshot& at,
                                       world::Share share);

Bytes encode(const Sum& sum);
Result<Sum> decode_sum(ByteView bytes);

}  // namespace distkv::partition
