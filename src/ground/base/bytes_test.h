// For the tests of decoders: what to give them, and what to expect of them.
#pragma once

#include <gtest/gtest.h>

#include "base/rng.h"

namespace distkv::base {

inline Bytes random_bytes(Rng& rng, std::size_t size) {
    Bytes bytes(size, '\0');
    for (char& byte : bytes) {
        byte = static_cast<char>(rng.next());
    }
    return bytes;
}

// Expects kCorrupt, with `why` in its detail.
template <class T>
void expect_corrupt(const Result<T>& decoded, std::string_view why = "") {
    ASSERT_FALSE(decoded.has_value()) << why;
    EXPECT_EQ(decoded.error().code, Errc::kCorrupt) << why;
    EXPECT_TRUE(decoded.error().detail.contains(why)) << decoded.error().detail << ", not " << why;
}

void expect_truncations_corrupt(ByteView whole, const auto& decode, std::string_view why = "") {
    for (std::size_t size = 0; size < whole.size(); ++size) {
        SCOPED_TRACE(size);
        expect_corrupt(decode(whole.substr(0, size)), why);
    }
}

}  // namespace distkv::base
