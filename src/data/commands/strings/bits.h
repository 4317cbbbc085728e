// Strings as arrays of bits. Bit 0 is the highest bit of the first byte; bits past the end are 0.
#pragma once

#include "commands/table.h"

namespace distkv::commands {

// Redis takes offsets up to its own limit for strings. Only writes are held to our limit.
inline constexpr std::int64_t kBitOffsetMax = (std::int64_t{1} << 32) - 1;
inline constexpr ByteView kBadBitOffset = "ERR bit offset is not an integer or out of range";

// The string of a command's first key, while it is read and changed.
class Bits {
public:
    static Result<Bits> open(Invocation& call);

    [[nodiscard]] bool get(std::uint64_t offset) const;
    // Makes the string long enough for that bit. Returns kInvalid if no string may be so long.
    Result<void> reach(std::uint64_t offset);
    void set(std::uint64_t offset, bool bit);  // Call reach() first.
    // Writes the string if it has changed. The key keeps its expiry.
    Result<void> store(Invocation& call) &&;

private:
    Bytes bytes_;
    bool changed_ = false;
};

// BITFIELD and BITFIELD_RO.
Result<void> bitfield(Invocation& call);
// lcs.cc
Result<void> lcs(Invocation& call);

}  // namespace distkv::commands
