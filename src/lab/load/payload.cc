#include "load/payload.h"

#include <cstring>

namespace distkv::load {
namespace {

constexpr ByteView kPrefix = "key:";

// A value begins at a random offset below this. A compressor that looks back 64 KiB then finds few
// repeats, and the pool still fits into the processor's cache.
constexpr std::uint64_t kBeginnings = std::uint64_t{1} << 18;

}  // namespace

KeyName::KeyName(std::uint64_t key) {
    CHECK(key < kKeysMax);
    std::memcpy(text_.data(), kPrefix.data(), kPrefix.size());
    for (std::size_t i = text_.size(); i-- > kPrefix.size(); key /= 10) {
        text_[i] = static_cast<char>('0' + (key % 10));
    }
}

Values::Values(std::uint64_t bytes_max, std::uint64_t seed) : rng_(seed), bytes_max_(bytes_max) {
    pool_.resize(kBeginnings + bytes_max);
    for (std::size_t at = 0; at < pool_.size(); at += sizeof(std::uint64_t)) {
        const std::uint64_t word = rng_.next();
        std::memcpy(pool_.data() + at, &word, std::min(sizeof word, pool_.size() - at));
    }
}

ByteView Values::next(std::uint64_t bytes) {
    CHECK(bytes <= bytes_max_);
    return ByteView(pool_).substr(rng_.below(kBeginnings), bytes);
}

}  // namespace distkv::load
