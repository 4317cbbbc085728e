// The newest version of one field. Its dot is its name; merging two versions of a field keeps the
// greater dot and joins what both say of other cells (clears, absorbed), so effects are idempotent,
// commutative and associative by construction. All meaning lies in what a writer puts into its own
// cell and in how readers join the cells (liveness.h).
//
// The join is needed because a writer that has collected what it once cleared no longer names it,
// and a region that has not collected yet would see it again.
//
// On disk and wire, behind a key that names field and dot:
//
//     byte    version, 1
//     byte    bits 0 to 1: kind; bit 2: clears; bit 3: absorbed; bit 4: amounts have a real part;
//             bit 5: it expires
//     bit 2   version vector
//     kind 2  8 bytes since when, amount
//     bit 3   varint count, then of each, origins ascending: origin, 8 bytes stamp, amount
//     bit 5   varint milliseconds since 1970
//     kind 1  the value: all the rest
//     amount: signed varint whole part; with bit 4 also 8 bytes, the real part as IEEE 754
#pragma once

#include "crdt/field.h"
#include "model/version_vector.h"

namespace distkv::crdt {

// What was added: whole numbers for counters, reals for the scores of sorted sets.
struct Amount {
    std::int64_t whole = 0;
    double real = 0;

    bool operator==(const Amount&) const = default;
};

// How much of another cell's amount was taken away, by a writer that saw it at that stamp.
struct Absorbed {
    Hlc at;
    Amount amount;

    bool operator==(const Absorbed&) const = default;
};
using Absorptions = std::map<model::Origin, Absorbed>;

enum class Kind : std::uint8_t {
    kGone = 0,    // Says only what it clears.
    kValue = 1,   //
    kAmount = 2,  // Cumulative: all that its owner ever added.
};

struct Cell {
    model::Dot dot;
    Kind kind = Kind::kGone;
    Bytes value;

    // Cells of the same element (of the header: of the whole key) that the writer saw and replaced.
    // Their owners' later cells are not among them: a removal affects what was observed.
    model::VersionVector clears;

    Amount amount;
    Hlc began;  // When its owner began adding: a cell that was collected begins anew.
    Absorptions absorbed;

    std::uint64_t expires_ms = 0;  // Only the value of a hash's field has one. 0: it stays.

    bool operator==(const Cell&) const = default;
};

// What a command writes and a stream carries.
struct Effect {
    Field field;
    Cell cell;

    bool operator==(const Effect&) const = default;
};
using Effects = std::vector<Effect>;

void encode_cell(const Cell& cell, base::Encoder& out);
Bytes encode_cell(const Cell& cell);
Result<Cell> decode_cell(ByteView bytes, const model::Dot& dot);
// The same into a new cell, which gets no dot.
Result<void> read_cell(ByteView bytes, Cell& cell);

// Returns the value of an encoded cell that holds nothing else but its `clears`; otherwise nullopt.
std::optional<ByteView> plain_value(ByteView bytes);

// Keeps the newer of both for each origin.
void join(Absorptions& into, const Absorptions& other);

// A *void* cell is the last version of a dead one (empty_cell() in writer.h). It stays in the store
// until it is trimmed. Loads pass over it, or a cache would keep it for longer than the store.

// No command writes a header that is a removal, an amount that never began, or a removal of itself.
[[nodiscard]] inline bool is_void(const Effect& effect) {
    const auto& [field, cell] = effect;
    if (cell.kind == Kind::kAmount) {
        return cell.began == Hlc{} && cell.amount == Amount{} && cell.absorbed.size() == 1;
    }
    return cell.kind == Kind::kGone && (field.tag == Tag::kHeader || cell.clears.covers(cell.dot));
}

}  // namespace distkv::crdt
