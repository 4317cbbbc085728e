// The bytes of keys and values. Keys are "key:000000001234", 16 bytes each, so that they sort as
// they are numbered. Values are cut out of random bytes, which do not compress: a store that
// compresses must not look better than it is.
#pragma once

#include "base/rng.h"

namespace distkv::load {

// More keys would need longer names.
inline constexpr std::uint64_t kKeysMax = 1'000'000'000'000;

class KeyName {
public:
    explicit KeyName(std::uint64_t key);  // key < kKeysMax

    [[nodiscard]] ByteView view() const { return {text_.data(), text_.size()}; }

private:
    std::array<char, 16> text_;
};

class Values {
public:
    Values(std::uint64_t bytes_max, std::uint64_t seed);

    // bytes <= bytes_max. Valid as long as this object.
    ByteView next(std::uint64_t bytes);

private:
    base::Rng rng_;
    Bytes pool_;
    std::uint64_t bytes_max_;
};

}  // namespace distkv::load
