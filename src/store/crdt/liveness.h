// How readers join the cells of one element. A cell is covered when another cell of its element, or
// the header, says that it was seen and replaced. What shows is made of the cells that are not.
#pragma once

#include "crdt/header.h"
#include "crdt/key_state.h"

namespace distkv::crdt {

bool is_covered(const Effect& cell, KeyState::Group group, const Header& header);

// Whether the cell is a value that no writer has seen and replaced or removed. Several may live:
// they are concurrent.
bool lives(const Effect& cell, KeyState::Group group, const Header& header);

// Returns the living value with the greatest dot, or null if none lives.
const Effect* winner(KeyState::Group group, const Header& header);

// The sum of the group's amounts that are not absorbed. Whole parts are summed without overflow and
// then clamped to 64 bits; reals are summed in the order of their origins.
struct Sum {
    bool any = false;  // Something was added since the last absorption, if only zero.
    Amount amount;
};
// Includes `base`. Only the total is clamped, not the partial sums.
Sum sum_of(KeyState::Group amounts, const Header& header, std::int64_t base = 0);

// Returns the part of one cell's amount that is not absorbed, or nullopt. (What the header clears
// is absorbed as well, so that an amount that grew meanwhile keeps its unseen part.)
std::optional<Amount> unabsorbed(const Effect& cell, KeyState::Group amounts, const Header& header);

// Whether the element shows, given all its cells under one tag.
bool shows(KeyState::Group group, const Header& header);

// Whether the element shows in the state: amounts included, which live under a tag of their own.
bool shows(const KeyState& state, Tag tag, ByteView element, const Header& header);

bool string_shows(const KeyState& state, const Header& header);

// Whether elements of a deleted collection still take room in the store.
bool has_debris(const KeyState& state);
// Whether hidden elements may still have to be restored (commands/active/renewals.h).
bool has_renewal(const KeyState& state);

// The type that clients see at that moment; kNone if there is no such key.
Type type_at(const KeyState& state, Hlc now);
Type type_at(const KeyState& state, const Header& header, Hlc now);  // header_of(state)

// For a key that exists: a string's length, 8 for a counter, or the bytes of all elements.
std::uint64_t value_bytes(const KeyState& state, const Header& header);

// The newest stamp of the key, of its elements too.
Hlc last_written(const KeyState& state);

// Counts the living elements of a whole state.
Summary summarize(const KeyState& state);

}  // namespace distkv::crdt
