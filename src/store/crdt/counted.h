// A text that can be incremented: a string, or a field of a map. If the text is a number or
// missing, readers see the sum. If it is no number, concurrent increments do not show.
#pragma once

#include "crdt/writer.h"

namespace distkv::crdt {

// As Redis reads it: decimal, no sign but '-', no leading zeros, no blanks.
std::optional<std::int64_t> parse_integer(ByteView text);

// Returns the visible text of an element, or nullopt. `tag` is the tag of what was set.
std::optional<Bytes> counted_text(const KeyState& state, Tag tag, ByteView element,
                                  const Header& header);

// kInvalid, in the words of Redis, when the text is no integer or the sum that shows would
// overflow.
Result<Outcome<std::int64_t>> add_to_counted(const KeyState& state, Tag tag, ByteView element,
                                             std::int64_t by, const Writer& writer);

// Returns the new text. Readers add fractions as doubles, in the order of their origins.
Result<Outcome<Bytes>> add_fraction(KeyState state, Tag tag, ByteView element, double by,
                                    const Writer& writer);

}  // namespace distkv::crdt
