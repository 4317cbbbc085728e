// The cells that a write to one element makes: a member of a set, a field of a hash, a member of a
// sorted set, an item of a list, or the register of a string. `tag` is the tag of what is set.
// commands::Collection keeps the elements in order, and writes them with these functions.
//
// Of concurrent writes to one element the last wins, and increments add up. A put or a removal
// takes away only what its writer saw, so a put beats a concurrent removal. Under
// Tag::kStrictMember, the remove-wins set, the removal wins.
#pragma once

#include "crdt/writer.h"

namespace distkv::crdt {

// Fails with kInvalid, and names the limit.
Result<void> check_value(ByteView value);

// Replaces all that the writer sees, increments included. An element that shows is written again: a
// concurrent removal may have seen its cell, and only a new dot wins against that.
void put_element(const KeyState& state, Tag tag, ByteView element, const Writer& writer,
                 Bytes value, Effects& effects);

// Writes nothing if the element does not show.
void remove_element(const KeyState& state, Tag tag, ByteView element, const Writer& writer,
                    Effects& effects);

// The value of a cell that sets a score.
Bytes encode_score(double score);
double decode_score(ByteView bytes);

// Returns what was set plus what was added; nullopt if the member does not show.
std::optional<double> score_in(const KeyState& state, ByteView member, const Header& header);

// The new score must not be NaN. Integers are added by add_to_counted().
Result<Effects> add_to_score(KeyState state, ByteView member, double by, const Writer& writer);

// ---- Increments

// A text that can be incremented: a string, or a field of a map. If the text is a number or
// missing, readers see the sum. If it is no number, concurrent increments do not show.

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
