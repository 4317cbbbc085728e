// Merges effects and reports what a conflict rule dropped. Also finds cells that no reader can need
// any more, and takes back a region that was declared dead.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "crdt/liveness.h"

namespace distkv::crdt {

enum class Rule : std::uint8_t {
    kLastWriter,   // Of concurrent values the one with the greatest dot shows.
    kRemoveWins,   // A concurrent removal hides the member.
    kGreaterType,  // Of concurrent types the greater one shows.
};
std::string_view name_of(Rule rule);

// For the conflict log: a value that does not show, although no writer knowingly replaced it.
// Merging an effect again may report it again; the two dots identify the pair.
struct Dropped {
    Rule rule;
    Field field;
    Cell loser;
    model::Dot winner;

    bool operator==(const Dropped&) const = default;
};

struct Merged {
    bool changed = false;
    std::vector<Dropped> dropped;
};

// Fails with kCorrupt unless the cell is valid for its field. Call it once, when bytes come in.
base::Result<void> check_cell(const Field& field, const Cell& cell);

// Whether merging this effect needs every cell of the key: it clears, and there may be cells that
// it does not cover. Otherwise the core and the cells of the effect's element do.
bool needs_whole_key(const KeyState& state, const Effect& effect);

// Merges in any order, with any repetition, give the same state. Updates the summary. Store the
// cell that is in the state afterwards: it also holds what its earlier versions knew.
Merged merge(KeyState& state, const Effect& effect);

// Returns the cells of the element in `group` that may be deleted, because they show nothing and
// will never matter again. `settled` promises that every effect it covers has arrived everywhere,
// and that the writer of any effect still to arrive had seen those.
//
// While a region is declared dead, `settled` must not cover its origins for amounts (is_amount()):
// its unseen additions are known only as a difference to what was seen.
std::vector<Field> garbage(KeyState::Group group, const Header& header,
                           const model::VersionVector& settled);

// Header cells that may go once everything that they cover is gone: nothing in `state` is covered.
std::vector<Field> header_garbage(const KeyState& state, const model::VersionVector& settled);

// A region that was declared dead comes back with `returning`. Collection did not wait for it. So
// returns the cells that it still has, and that the survivors once saw but no longer have. The rest
// is merged as usual, after two steps. First the survivors reach one state and collect all that is
// settled: the region's own writes have not seen that, and would meet a removal in one survivor
// that is gone in another. Second, `settled` begins anew.
std::vector<Field> deleted_meanwhile(const KeyState& returning, const KeyState& survivors,
                                     const model::VersionVector& survivors_seen);

// The logical content, for checksums: what shows or may show again, whatever has been collected.
// Returns false if there is no such content, as if the key were missing.
bool digest(const KeyState& state, base::Encoder& out);
// The same for the cells of one element.
bool digest(KeyState::Group group, const Header& header, base::Encoder& out);

}  // namespace distkv::crdt
