// The string is "HYLL", 0 for dense or 1 for sparse, three zeros, and eight bytes with the last
// count. Their highest bit says that it is stale. Dense registers have six bits each, the lowest
// first. Sparse ones are runs:
//
//     00nnnnnn           n + 1 zeros
//     01nnnnnn nnnnnnnn  n + 1 zeros
//     1rrrrrnn           n + 1 times the rank r + 1
#include "migrate/hyperloglog.h"

#include <algorithm>

namespace distkv::migrate {

using crdt::Sketch;

namespace {

constexpr std::size_t kHllHeaderBytes = 16;
constexpr std::size_t kHllDenseBytes = Sketch::kRegisters * 6 / 8;
constexpr std::size_t kHllSparseBytesMax = 3000;  // The default of Redis.
constexpr unsigned kHllSparseRankMax = 32;

unsigned byte_at(ByteView bytes, std::size_t at) {
    return at < bytes.size() ? static_cast<std::uint8_t>(bytes[at]) : 0;
}

bool read_dense(ByteView bytes, Sketch::Ranks& ranks) {
    for (std::size_t i = 0, bit = 0; i < ranks.size(); ++i, bit += 6) {
        const unsigned both = byte_at(bytes, bit / 8) | (byte_at(bytes, (bit / 8) + 1) << 8U);
        ranks[i] = (both >> (bit % 8)) & 63U;
    }
    return bytes.size() == kHllDenseBytes && std::ranges::max(ranks) <= Sketch::kRankMax;
}

bool read_sparse(ByteView bytes, Sketch::Ranks& ranks) {
    std::size_t filled = 0;
    std::size_t at = 0;
    while (at < bytes.size()) {
        const unsigned first = byte_at(bytes, at++);
        const std::size_t run = 1 + (first >= 0x80   ? first & 3U
                                     : first >= 0x40 ? ((first & 63U) << 8U) | byte_at(bytes, at++)
                                                     : first);
        if (run > ranks.size() - filled) {
            return false;
        }
        std::fill_n(&ranks[filled], run, first >= 0x80 ? 1 + ((first >> 2U) & 31U) : 0);
        filled += run;
    }
    return filled == ranks.size() && at == bytes.size();
}

Bytes sparse_registers(const Sketch::Ranks& ranks) {
    Bytes out;
    for (std::size_t i = 0; i < ranks.size(); ++i) {
        if (ranks[i] > 0) {
            out += static_cast<char>(0x80U | ((ranks[i] - 1U) << 2U));
            continue;
        }
        std::size_t more = 0;
        for (; i + 1 < ranks.size() && ranks[i + 1] == 0; ++i) {
            ++more;
        }
        out += {static_cast<char>(0x40U | (more >> 8U)), static_cast<char>(more)};
    }
    return out;
}

Bytes dense_registers(const Sketch::Ranks& ranks) {
    Bytes out;
    for (std::size_t i = 0; i < ranks.size(); i += 4) {
        const int bits =
            ranks[i] | (ranks[i + 1] << 6) | (ranks[i + 2] << 12) | (ranks[i + 3] << 18);
        out +=
            {static_cast<char>(bits), static_cast<char>(bits >> 8), static_cast<char>(bits >> 16)};
    }
    return out;
}

}  // namespace

std::optional<Sketch> sketch_in(ByteView string) {
    if (string.size() <= kHllHeaderBytes || !string.starts_with("HYLL") || byte_at(string, 4) > 1) {
        return std::nullopt;
    }
    Sketch::Ranks ranks{};
    const auto read = string[4] == 0 ? read_dense : read_sparse;
    return read(string.substr(kHllHeaderBytes), ranks) ? std::optional(Sketch(ranks))
                                                       : std::nullopt;
}

Bytes string_for(const Sketch& sketch) {
    const Bytes sparse = sparse_registers(sketch.ranks());
    const bool is_sparse = sparse.size() <= kHllSparseBytesMax &&
                           std::ranges::max(sketch.ranks()) <= kHllSparseRankMax;
    Bytes header = "HYLL";
    header.resize(kHllHeaderBytes);
    header[4] = is_sparse ? 1 : 0;
    header.back() = '\x80';
    return header + (is_sparse ? sparse : dense_registers(sketch.ranks()));
}

}  // namespace distkv::migrate
