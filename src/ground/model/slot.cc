#include "model/slot.h"

#include "model/hidden.h"

namespace distkv::model {
namespace {

constexpr std::uint16_t kPolynomial = 0x1021;
constexpr std::size_t kSlices = 8;

using Table = std::array<std::uint16_t, 256>;

// kTables[n][byte]: the contribution of a byte that is followed by n more. With one table each byte
// waits for the one before it; with eight, eight look-ups run side by side.
constexpr std::array<Table, kSlices> make_tables() {
    std::array<Table, kSlices> tables{};
    for (std::uint32_t byte = 0; byte < 256; ++byte) {
        std::uint32_t crc = byte << 8U;
        for (int bit = 0; bit < 8; ++bit) {
            crc = (crc << 1U) ^ ((crc & 0x8000U) != 0 ? kPolynomial : 0U);
        }
        tables[0][byte] = static_cast<std::uint16_t>(crc);
    }
    for (std::size_t slice = 1; slice < kSlices; ++slice) {
        for (std::size_t byte = 0; byte < 256; ++byte) {
            const std::uint32_t crc = tables[slice - 1][byte];
            tables[slice][byte] = static_cast<std::uint16_t>((crc << 8U) ^ tables[0][crc >> 8U]);
        }
    }
    return tables;
}

constexpr std::array<Table, kSlices> kTables = make_tables();

std::uint8_t byte_at(ByteView bytes, std::size_t at) {
    return static_cast<std::uint8_t>(bytes[at]);
}

}  // namespace

std::uint16_t crc16(ByteView bytes) {
    std::uint32_t crc = 0;
    while (bytes.size() >= kSlices) {
        crc = kTables[7][byte_at(bytes, 0) ^ (crc >> 8U)] ^
              kTables[6][byte_at(bytes, 1) ^ (crc & 0xffU)] ^ kTables[5][byte_at(bytes, 2)] ^
              kTables[4][byte_at(bytes, 3)] ^ kTables[3][byte_at(bytes, 4)] ^
              kTables[2][byte_at(bytes, 5)] ^ kTables[1][byte_at(bytes, 6)] ^
              kTables[0][byte_at(bytes, 7)];
        bytes.remove_prefix(kSlices);
    }
    for (const char c : bytes) {
        const std::uint32_t index = (crc >> 8U) ^ static_cast<std::uint8_t>(c);
        crc = ((crc << 8U) ^ kTables[0][index]) & 0xffffU;
    }
    return static_cast<std::uint16_t>(crc);
}

ByteView hashed_part(ByteView key) {
    if (is_hidden(key)) [[unlikely]] {
        key = name_in(key);
    }
    const std::size_t open = key.find('{');
    if (open == ByteView::npos) {
        return key;
    }
    const std::size_t close = key.find('}', open + 1);
    if (close == ByteView::npos || close == open + 1) {
        return key;
    }
    return key.substr(open + 1, close - open - 1);
}

}  // namespace distkv::model
