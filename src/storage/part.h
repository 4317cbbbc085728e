// The rows of a key fall into parts: its core, and each of its elements (version_key.h). Most
// lookups stay within one part, and many find nothing. So engines keep filters of parts.
//
// All of this takes any bytes. The rows of one part stand together, with no other row among them.
#pragma once

#include "base/bytes.h"

namespace distkv::storage {

// What all rows of the row's part begin with: the prefix of its element, or else of its key. Empty:
// the row is of no part.
base::ByteView part_of(base::ByteView row);

// Whether every row from `from` to before `until` is of the part that `from` is of.
bool is_of_one_part(base::ByteView from, base::ByteView until);

// Whether all from `prefix` to before `until` begins with it. The prefix ends with a zero.
bool ends_with_prefix(base::ByteView prefix, base::ByteView until);

}  // namespace distkv::storage
