// Integers of any width and byte order, for cmsgpack and struct. Private to the module.
#pragma once

#include <bit>

#include "base/prelude.h"

namespace distkv::lua {

// Bytes beyond the eighth are written as zero, and ignored when they are read.
struct Width {
    std::size_t bytes = 0;
    std::endian order = std::endian::big;

    void append(std::uint64_t value, Bytes& out) const {
        for (std::size_t i = 0; i < bytes; ++i) {
            out += static_cast<char>(shift(i) < 64 ? value >> shift(i) : 0);
        }
    }
    [[nodiscard]] std::uint64_t read(ByteView in) const {
        std::uint64_t value = 0;
        for (std::size_t i = 0; i < bytes; ++i) {
            const std::uint64_t byte = static_cast<unsigned char>(in[i]);
            value |= shift(i) < 64 ? byte << shift(i) : 0;
        }
        return value;
    }
    [[nodiscard]] std::int64_t read_signed(ByteView in) const {
        const std::size_t unused = bytes > 0 && bytes < 8 ? 64 - (8 * bytes) : 0;
        return static_cast<std::int64_t>(read(in) << unused) >> unused;
    }

    // The width must be 4 or 8 bytes.
    void append_real(double value, Bytes& out) const {
        append(bytes == 4 ? std::bit_cast<std::uint32_t>(static_cast<float>(value))
                          : std::bit_cast<std::uint64_t>(value),
               out);
    }
    [[nodiscard]] double read_real(ByteView in) const {
        const std::uint64_t bits = read(in);
        return bytes == 4
                   ? static_cast<double>(std::bit_cast<float>(static_cast<std::uint32_t>(bits)))
                   : std::bit_cast<double>(bits);
    }

    [[nodiscard]] std::size_t shift(std::size_t place) const {
        return 8 * (order == std::endian::little ? place : bytes - 1 - place);
    }
};

}  // namespace distkv::lua
