// The numbers and strings of Redis's RDB format, from untrusted bytes.
#pragma once

#include <cstdint>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/result.h"

namespace distkv::migrate {

// A string may be a whole small collection, so it may be somewhat larger than a value.
inline constexpr std::size_t kRdbStringBytesMax = base::limits::kFrameBytesMax;

// Goes on from `crc`, which is 0 at first. It is CRC-64 with the polynomial of Jones, reflected.
std::uint64_t crc64(std::uint64_t crc, base::ByteView bytes);

// Unpacks LZF. The result must have exactly `size` bytes.
base::Result<base::Bytes> unpack_lzf(base::ByteView packed, std::size_t size);

std::unexpected<base::Error> damaged_rdb(std::string_view what);  // kCorrupt
std::unexpected<base::Error> needs_module(std::uint64_t id);      // kInvalid

// Each call fails with kRetry if the bytes end too early.
class RdbInput {
public:
    explicit RdbInput(base::ByteView bytes) : rest_(bytes) {}

    base::Result<base::ByteView> take(std::uint64_t bytes);
    // Numbers of 1 to 8 bytes, by the end that comes first.
    base::Result<std::uint64_t> little(unsigned bytes);
    base::Result<std::int64_t> signed_little(unsigned bytes);
    base::Result<std::uint64_t> big(unsigned bytes);

    base::Result<std::uint64_t> length();
    base::Result<base::Bytes> string();  // kInvalid if it is too long.

    [[nodiscard]] base::ByteView rest() const { return rest_; }

private:
    base::ByteView rest_;
};

}  // namespace distkv::migrate
