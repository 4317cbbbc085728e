// What the tests that pin the bytes of requests and of replies have in common.
#pragma once

#include "model/request.h"

namespace distkv::model {

// The size is given, because the bytes may contain zeros.
inline Bytes text(const char* bytes, std::size_t size) {
    return {bytes, size};
}

inline constexpr Dot kDot{{0x0123456789abcdef}, {RegionId{2}, 1}};
inline Bytes dot_bytes() {
    return {"\xef\xcd\xab\x89\x67\x45\x23\x01\x02\x01", 10};
}

}  // namespace distkv::model
