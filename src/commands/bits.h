// Strings as rows of bits. Bit 0 is the highest bit of the first byte; behind the end all are 0.
#pragma once

#include "commands/table.h"

namespace distkv::commands {

// Redis takes offsets up to its own limit of a string. Only a write is held to ours.
inline constexpr std::int64_t kBitOffsetMax = (std::int64_t{1} << 32) - 1;
inline constexpr base::ByteView kBadBitOffset = "ERR bit offset is not an integer or out of range";

// The string of a command's first key, while it is read and changed.
class Bits {
public:
    static base::Result<Bits> open(Invocation& call);

    [[nodiscard]] bool get(std::uint64_t offset) const;
    // Makes the string long enough for that bit. kInvalid if no string may be so long.
    base::Result<void> reach(std::uint64_t offset);
    void set(std::uint64_t offset, bool bit);  // The string has reached it.
    // Writes the string if it has changed. The key keeps its expiry.
    base::Result<void> store(Invocation& call) &&;

private:
    base::Bytes bytes_;
    bool changed_ = false;
};

// bitfield.cc: BITFIELD and BITFIELD_RO.
base::Result<void> bitfield(Invocation& call);
// lcs.cc
base::Result<void> lcs(Invocation& call);

}  // namespace distkv::commands
