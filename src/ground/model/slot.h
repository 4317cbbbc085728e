// Which slot a key is in, and which partition a slot is in.
//
// The slot is what Redis Cluster computes: CRC16 (XMODEM) of the key, modulo 16384. If the key has
// a {hash tag}, that is, a non-empty text between a '{' and the next '}', only the tag is hashed.
// So a client can keep keys together, as Redis Cluster clients already do.
//
// A keyspace's ring of slots is cut into equal partitions, a power of two of them, so that doubling
// their number cuts each in two and moves no slot elsewhere.
#pragma once

#include "model/key_name.h"

namespace distkv::model {

// A partition of a keyspace, counted from 0 in the order of its slots.
using PartitionId = base::Id<struct PartitionTag>;

// CRC16 with polynomial 0x1021, initial value 0 and no final xor. "123456789" gives 0x31c3.
[[nodiscard]] std::uint16_t crc16(ByteView bytes);

// The part of a key that decides its slot.
[[nodiscard]] ByteView hashed_part(ByteView key);

[[nodiscard]] inline SlotId slot_of(ByteView key) {
    return {crc16(hashed_part(key)) % kSlots};
}

// Whether a keyspace can have this number of partitions.
[[nodiscard]] constexpr bool can_cut_into(std::uint64_t partitions) {
    return std::has_single_bit(partitions) && partitions <= kSlots;
}

[[nodiscard]] inline PartitionId partition_of(SlotId slot, std::uint64_t partitions) {
    CHECK(can_cut_into(partitions));
    CHECK(slot.value < kSlots);
    return {slot.value * partitions / kSlots};
}

[[nodiscard]] inline SlotRange slots_of(PartitionId partition, std::uint64_t partitions) {
    CHECK(can_cut_into(partitions));
    CHECK(partition.value < partitions);
    const std::uint64_t width = kSlots / partitions;
    return {.from = {partition.value * width}, .until = {(partition.value + 1) * width}};
}

}  // namespace distkv::model
