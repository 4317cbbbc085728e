// The rows of a key fall into parts: its core, and each of its elements (version_key.h). Most
// lookups stay within one part, and many find nothing. So engines keep filters of parts.
//
// These functions accept any bytes. The rows of one part are contiguous.
#pragma once

#include "base/prelude.h"

namespace distkv::storage {

// Returns the prefix that all rows of the row's part share: that of its element, or else of its
// key. Returns an empty view if the row belongs to no part.
ByteView part_of(ByteView row);
// The same, if the length of the prefix of its key is known.
ByteView part_of(ByteView row, std::size_t key);

// Whether every row in [from, until) belongs to the same part as `from`.
bool is_of_one_part(ByteView from, ByteView until);

// Whether every row in [prefix, until) begins with `prefix`. The prefix ends with a zero.
bool ends_with_prefix(ByteView prefix, ByteView until);

}  // namespace distkv::storage
