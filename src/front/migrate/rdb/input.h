// The numbers and strings of Redis's RDB format, from untrusted bytes.
#pragma once

#include "base/prelude.h"

namespace distkv::migrate {

// A string may be a whole small collection, so it may be somewhat larger than a value.
inline constexpr std::size_t kRdbStringBytesMax = base::limits::kFrameBytesMax;

// Goes on from `crc`, which is 0 at first. It is CRC-64 with the polynomial of Jones, reflected.
std::uint64_t crc64(std::uint64_t crc, ByteView bytes);

// Unpacks LZF. The result must have exactly `size` bytes.
Result<Bytes> unpack_lzf(ByteView packed, std::size_t size);

std::unexpected<Error> damaged_rdb(std::string_view what);  // kCorrupt
std::unexpected<Error> needs_module(std::uint64_t id);      // kInvalid

// Each call fails with kRetry if the bytes end too early.
class RdbInput {
public:
    explicit RdbInput(ByteView bytes) : rest_(bytes) {}

    Result<ByteView> take(std::uint64_t bytes);
    // Numbers of 1 to 8 bytes, by the end that comes first.
    Result<std::uint64_t> little(unsigned bytes);
    Result<std::int64_t> signed_little(unsigned bytes);
    Result<std::uint64_t> big(unsigned bytes);

    Result<std::uint64_t> length();
    Result<Bytes> string();  // kInvalid if it is too long.

    [[nodiscard]] ByteView rest() const { return rest_; }

private:
    ByteView rest_;
};

// The compact forms in which Redis keeps a small collection in one string.

enum class Packing : std::uint8_t { kListpack, kZiplist, kIntset, kZipmap };

// Returns the items, integers as their digits. The bytes are untrusted.
Result<std::vector<Bytes>> unpack_items(Packing packing, ByteView bytes);

}  // namespace distkv::migrate
