// For any key, the slot is in range and belongs to the partition that claims it. The eight-byte
// CRC16 agrees with the bitwise definition.
#include "model/slot.h"

namespace {

using distkv::base::ByteView;

std::uint16_t crc16_by_bits(ByteView bytes) {
    std::uint32_t crc = 0;
    for (const char c : bytes) {
        crc ^= static_cast<std::uint32_t>(static_cast<std::uint8_t>(c)) << 8U;
        for (int bit = 0; bit < 8; ++bit) {
            crc = (crc & 0x8000U) != 0 ? (crc << 1U) ^ 0x1021U : crc << 1U;
        }
    }
    return static_cast<std::uint16_t>(crc);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    namespace model = distkv::model;
    const ByteView key(reinterpret_cast<const char*>(data), size);
    const ByteView part = model::hashed_part(key);
    CHECK(part.size() <= key.size());
    CHECK(model::crc16(part) == crc16_by_bits(part));
    const model::SlotId slot = model::slot_of(key);
    for (const std::uint64_t partitions : {1U, 256U, 16384U}) {
        const auto range = model::slots_of(model::partition_of(slot, partitions), partitions);
        CHECK(range.from <= slot && slot < range.until);
    }
    return 0;
}
