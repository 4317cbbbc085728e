// The envelope of every file of a backup:
//
//     "DKVB", 1   the format
//     byte        0: plain, 1: encrypted
//     the body    one frame of zstd; if encrypted, as the only message of a libsodium secretstream
//     32 bytes    the SHA-256 of all that stands before
//
// The digest finds damage, also without the key. Only the key finds a forgery.
#pragma once

#include "base/prelude.h"

namespace distkv::backup {

inline constexpr std::size_t kDigestBytes = 32;

using Key = std::array<std::uint8_t, 32>;

// Takes 64 hexadecimal digits, and a line's end.
Result<Key> parse_key(ByteView text);

Bytes sha256_of(ByteView bytes);

Bytes seal(ByteView plain, const std::optional<Key>& key);

// Fails with kCorrupt if the file is damaged, and with kInvalid if the key is wrong, missing or
// needless. The error's text is written to follow the name of the file.
Result<Bytes> unseal(ByteView sealed, const std::optional<Key>& key);

}  // namespace distkv::backup
