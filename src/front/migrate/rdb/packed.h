// The compact forms in which Redis keeps a small collection in one string.
#pragma once

#include "base/prelude.h"

namespace distkv::migrate {

enum class Packing : std::uint8_t { kListpack, kZiplist, kIntset, kZipmap };

// Returns the items, integers as their digits. The bytes are untrusted.
Result<std::vector<Bytes>> unpack_items(Packing packing, ByteView bytes);

}  // namespace distkv::migrate
