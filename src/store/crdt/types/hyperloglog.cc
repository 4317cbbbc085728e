#include "crdt/types/hyperloglog.h"

#include <limits>

#include "crdt/elements.h"

namespace distkv::crdt {

namespace {

Result<Sketch> joined(const KeyState& state) {
    Sketch sketch;
    const Header header = header_of(state);
    const auto group = state.group(Tag::kSketch);
    for (const Effect& cell : group) {
        if (lives(cell, group, header)) {
            sketch.join(TRY(Sketch::decode(cell.cell.value)));
        }
    }
    return sketch;
}

// The writer's own registers, if its cell lives.
Result<Sketch> own_of(const KeyState& state, const Writer& writer) {
    const Header header = header_of(state);
    const auto group = state.group(Tag::kSketch);
    for (const Effect& cell : group) {
        if (cell.field.owner == writer.dot.origin && lives(cell, group, header)) {
            return Sketch::decode(cell.cell.value);
        }
    }
    return Sketch{};
}

constexpr std::uint8_t kSketchVersion = 1;
constexpr std::uint8_t kSparse = 0;
constexpr std::uint8_t kDense = 1;
constexpr unsigned kRegisterBits = 6;
constexpr unsigned kRegisterMask = (1U << kRegisterBits) - 1;
constexpr std::size_t kDenseBytes = Sketch::kRegisters * kRegisterBits / 8;
static_assert(Sketch::kRankMax <= kRegisterMask);

std::uint64_t murmur_hash(ByteView bytes) {
    constexpr std::uint64_t kSeed = 0xadc83b19;
    constexpr std::uint64_t kFactor = 0xc6a4a7935bd1e995;
    const auto fold = [](std::uint64_t word) { return word ^ (word >> 47U); };
    std::uint64_t hash = kSeed ^ (bytes.size() * kFactor);
    for (std::size_t at = 0; at < bytes.size(); at += 8) {
        const ByteView part = bytes.substr(at, 8);
        std::uint64_t word = 0;
        for (std::size_t i = 0; i < part.size(); ++i) {
            word |= std::uint64_t{static_cast<std::uint8_t>(part[i])} << (8 * i);
        }
        hash = (hash ^ (part.size() == 8 ? fold(word * kFactor) * kFactor : word)) * kFactor;
    }
    return fold(fold(hash) * kFactor);
}

void encode_dense(const Sketch::Ranks& ranks, base::Encoder& out) {
    for (std::size_t i = 0; i < Sketch::kRegisters; i += 4) {  // Four registers are three bytes.
        std::uint32_t bits = 0;
        for (unsigned k = 0; k < 4; ++k) {
            bits |= std::uint32_t{ranks[i + k]} << (k * kRegisterBits);
        }
        out.fixed(static_cast<std::uint16_t>(bits));
        out.fixed(static_cast<std::uint8_t>(bits >> 16));
    }
}

}  // namespace

Result<Sketch> sketch_of(const KeyState& state, Hlc now) {
    return TRY(exists_as(state, Type::kHyperLogLog, now)) ? joined(state) : Sketch{};
}

Result<Outcome<bool>> sketch_merge(const KeyState& state, const Sketch& other,
                                   const Writer& writer) {
    using Merged = Result<Outcome<bool>>;
    return on_typed(state, writer, Type::kHyperLogLog, [&](const KeyState& visible) -> Merged {
        const bool exists = TRY(exists_as(visible, Type::kHyperLogLog, writer.now));
        Sketch own = TRY(own_of(visible, writer));
        Sketch all = TRY(joined(visible));
        Outcome<bool> outcome{.reply = all.join(other) || !exists};
        if (own.join(other) || !exists) {
            outcome.effects.push_back(
                {{Tag::kSketch, {}, writer.dot.origin},
                 {.dot = writer.dot, .kind = Kind::kValue, .value = own.encode()}});
        }
        return outcome;
    });
}

bool Sketch::add(ByteView element) {
    const std::uint64_t hash = murmur_hash(element);
    const std::uint64_t rest = hash >> kIndexBits | std::uint64_t{1} << kRankBits;
    const auto rank = static_cast<std::uint8_t>(std::countr_zero(rest) + 1);
    std::uint8_t& known = ranks_[hash & (kRegisters - 1)];
    if (rank <= known) {
        return false;
    }
    known = rank;
    return true;
}

bool Sketch::join(const Sketch& other) {
    unsigned changed = 0;
    for (std::size_t i = 0; i < kRegisters; ++i) {
        changed |= ranks_[i] < other.ranks_[i] ? 1U : 0U;
        ranks_[i] = std::max(ranks_[i], other.ranks_[i]);
    }
    return changed != 0;
}

namespace {

// sigma(x) = x + sum over k >= 1 of x^(2^k) * 2^(k-1): what registers still at zero say.
double sigma(double x) {
    if (x == 1) {
        return std::numeric_limits<double>::infinity();
    }
    double sum = x;
    for (double y = 1, before = -1; sum != before; y += y) {
        x *= x;
        before = sum;
        sum += x * y;
    }
    return sum;
}

// tau(x) = (1 - x - sum over k >= 1 of (1 - x^(2^-k))^2 * 2^-k) / 3: registers at their limit.
double tau(double x) {
    if (x == 0 || x == 1) {
        return 0;
    }
    double sum = 1 - x;
    for (double y = 0.5, before = -1; sum != before; y *= 0.5) {
        x = std::sqrt(x);
        before = sum;
        sum -= (1 - x) * (1 - x) * y;
    }
    return sum / 3;
}

}  // namespace

std::uint64_t Sketch::estimate() const {
    constexpr double kCount = kRegisters;
    constexpr double kAlpha = 0.7213475204444817;  // 1 / (2 ln 2)
    std::array<std::uint32_t, kRankMax + 1> with_rank{};
    for (const std::uint8_t rank : ranks_) {
        ++with_rank[rank];
    }
    double z = kCount * tau(1 - with_rank[kRankMax] / kCount);
    for (std::size_t rank = kRankBits; rank > 0; --rank) {
        z = 0.5 * (z + with_rank[rank]);
    }
    z += kCount * sigma(with_rank[0] / kCount);
    const double estimate = kAlpha * kCount * kCount / z;
    // All registers at their limit: more than any set that was ever counted.
    constexpr double kMax = 9e18;
    return static_cast<std::uint64_t>(std::llround(std::min(estimate, kMax)));
}

Bytes Sketch::encode() const {
    base::Encoder sparse;
    sparse.fixed(kSketchVersion);
    sparse.fixed(kSparse);
    sparse.varint(kRegisters - static_cast<std::size_t>(std::ranges::count(ranks_, 0)));
    std::size_t next = 0;
    for (std::size_t i = 0; i < kRegisters && sparse.view().size() <= kDenseBytes; ++i) {
        if (ranks_[i] != 0) {
            sparse.varint((i - next) << kRegisterBits | ranks_[i]);
            next = i + 1;
        }
    }
    if (sparse.view().size() <= kDenseBytes) {
        return std::move(sparse).take();
    }
    base::Encoder dense;
    dense.fixed(kSketchVersion);
    dense.fixed(kDense);
    encode_dense(ranks_, dense);
    return std::move(dense).take();
}

namespace {

using Ranks = Sketch::Ranks;

std::unexpected<Error> bad(std::string_view what) {
    return fail(Errc::kCorrupt, "a HyperLogLog " + std::string(what));
}

Result<void> decode_sparse(base::Decoder& in, Ranks& ranks) {
    const std::uint64_t count = TRY(in.varint());
    std::uint64_t at = 0;
    for (std::uint64_t i = 0; i < count; ++i) {
        const std::uint64_t word = TRY(in.varint());
        const std::uint64_t skipped = word >> kRegisterBits;
        const auto rank = static_cast<std::uint8_t>(word & kRegisterMask);
        if (at >= Sketch::kRegisters || skipped >= Sketch::kRegisters - at) {
            return bad("with more registers than there are");
        }
        if (rank == 0 || rank > Sketch::kRankMax) {
            return bad("with an impossible rank");
        }
        at += skipped;
        ranks[at] = rank;
        ++at;
    }
    return {};
}

Result<void> decode_dense(base::Decoder& in, Ranks& ranks) {
    for (std::size_t i = 0; i < Sketch::kRegisters; i += 4) {
        const std::uint32_t low = TRY(in.fixed<std::uint16_t>());
        const std::uint32_t bits = low | std::uint32_t{TRY(in.fixed<std::uint8_t>())} << 16;
        for (unsigned k = 0; k < 4; ++k) {
            const auto rank =
                static_cast<std::uint8_t>(bits >> (k * kRegisterBits) & kRegisterMask);
            if (rank > Sketch::kRankMax) {
                return bad("with an impossible rank");
            }
            ranks[i + k] = rank;
        }
    }
    return {};
}

}  // namespace

Result<Sketch> Sketch::decode(ByteView bytes) {
    base::Decoder in(bytes);
    Sketch sketch;
    static_cast<void>(TRY(in.version(kSketchVersion)));
    switch (TRY(in.fixed<std::uint8_t>())) {
        case kSparse:
            TRY(decode_sparse(in, sketch.ranks_));
            break;
        case kDense:
            TRY(decode_dense(in, sketch.ranks_));
            break;
        default:
            return bad("in an unknown form");
    }
    TRY(in.finish());
    return sketch;
}

// ---- The string of Redis
//
// It is "HYLL", 0 for dense or 1 for sparse, three zeros, and eight bytes with the last count.
// Their highest bit says that it is stale. Dense registers are as ours. Sparse ones are runs:
//
//     00nnnnnn           n + 1 zeros
//     01nnnnnn nnnnnnnn  n + 1 zeros
//     1rrrrrnn           n + 1 times the rank r + 1

namespace {

constexpr ByteView kRedisMagic = "HYLL";
constexpr std::size_t kRedisHeaderBytes = 16;
constexpr std::size_t kRedisSparseBytesMax = 3000;  // The default of hll-sparse-max-bytes.
constexpr unsigned kRedisSparseRankMax = 32;

Bytes runs_of(const Ranks& ranks) {
    Bytes out;
    for (std::size_t i = 0; i < ranks.size(); ++i) {
        const unsigned rank = ranks[i];
        std::size_t more = 0;
        for (; i + 1 < ranks.size() && ranks[i + 1] == rank && (rank == 0 || more < 3); ++i) {
            ++more;
        }
        if (more >= 64) {
            out += static_cast<char>(0x40U | (more >> 8U));
        }
        out += static_cast<char>(rank == 0 ? more : 0x80U | ((rank - 1) << 2U) | more);
    }
    return out;
}

Result<void> decode_runs(base::Decoder& in, Ranks& ranks) {
    for (std::size_t filled = 0; filled < ranks.size();) {
        const unsigned first = TRY(in.fixed<std::uint8_t>());
        std::size_t more = first & (first >= 0x80 ? 3U : 63U);
        if (first >> 6U == 1) {
            more = (more << 8U) | TRY(in.fixed<std::uint8_t>());
        }
        if (more >= ranks.size() - filled) {
            return bad("with more registers than there are");
        }
        std::fill_n(&ranks[filled], more + 1, first >= 0x80 ? 1 + ((first >> 2U) & 31U) : 0);
        filled += more + 1;
    }
    return {};
}

}  // namespace

Bytes Sketch::to_redis_string() const {
    const Bytes runs = runs_of(ranks_);
    const bool is_sparse = kRedisHeaderBytes + runs.size() <= kRedisSparseBytesMax &&
                           std::ranges::max(ranks_) <= kRedisSparseRankMax;
    base::Encoder out;
    out.raw(kRedisMagic);
    out.fixed(std::uint32_t{is_sparse ? 1U : 0U});
    out.fixed(std::uint64_t{1} << 63U);
    is_sparse ? out.raw(runs) : encode_dense(ranks_, out);
    return std::move(out).take();
}

Result<Sketch> Sketch::from_redis_string(ByteView string) {
    const bool has_header = string.size() >= kRedisHeaderBytes && string.starts_with(kRedisMagic);
    const bool is_sparse = has_header && string[kRedisMagic.size()] == 1;
    if (!is_sparse && (!has_header || string[kRedisMagic.size()] != 0 ||
                       string.size() != kRedisHeaderBytes + kDenseBytes)) {
        return fail(Errc::kInvalid, "the string is no HyperLogLog");
    }
    base::Decoder in(string.substr(kRedisHeaderBytes));
    Sketch sketch;
    if (!(is_sparse ? decode_runs : decode_dense)(in, sketch.ranks_) || !in.finish()) {
        return bad("with impossible registers");
    }
    return sketch;
}

}  // namespace distkv::crdt
