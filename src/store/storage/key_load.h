// Reads keys from an engine. A walk shows one version of each cell: the newest, or the newest that
// a vector covers. It skips unwanted history by seeking, not by reading it. The loads below build
// on it.
#pragma once

#include "crdt/cell.h"
#include "crdt/key_state.h"
#include "model/version_vector.h"
#include "storage/engine.h"
#include "storage/version_key.h"

namespace distkv::storage {

enum class WalkResult : std::uint8_t { kAtCell, kAtSummary, kEnd, kWouldBlock };

class VersionWalk {
public:
    // A null `as_of` means the newest. It must outlive the walk, as the engine must.
    static Result<VersionWalk> over(Engine& engine, Range range, const Snapshot* at,
                                    const model::VersionVector* as_of);

    // Moves to the first cell whose name is not below `from`.
    Result<WalkResult> seek(ByteView from);
    Result<WalkResult> next();      // Moves to the next cell.
    Result<WalkResult> next_key();  // Moves to the next cell of another key.

    // After kWouldBlock: bring missing() into memory, then call resume().
    [[nodiscard]] Range missing() const { return {wanted_, range_.until}; }
    Result<WalkResult> resume() { return seek(wanted_); }

    // The current row. The views are valid until the walk moves.
    [[nodiscard]] ByteView raw_key() const { return cursor_->key(); }
    [[nodiscard]] ByteView raw_value() const { return cursor_->value(); }
    [[nodiscard]] Result<VersionKey> key() const { return decode_version_key(raw_key()); }
    [[nodiscard]] Result<crdt::Effect> cell() const;

private:
    VersionWalk(std::unique_ptr<Cursor> cursor, Range range, const model::VersionVector* as_of);

    Result<WalkResult> settle();

    std::unique_ptr<Cursor> cursor_;
    Range range_;
    const model::VersionVector* as_of_;
    Hlc newest_wanted_ = time::kHlcMax;
    Bytes wanted_;  // The target of the last seek.
};

// Like cell(), for a version whose name is decoded already. Checks the cell.
Result<crdt::Effect> decode_effect(VersionKey key, ByteView value);

// ---- Loading a key

// Reads what a command needs of a key into a KeyState.

// Either the state, or what must be brought into memory before asking again.
struct Load {
    std::optional<crdt::KeyState> state;
    Range missing;
};

// Loads the newest *core* of the key: its summary, and every cell that belongs to no element.
Result<Load> load_core(Engine& engine, const model::KeyName& name);

// Loads the newest cells of one element, including its amounts, and nothing of the core.
Result<Load> load_element(Engine& engine, const model::KeyName& name, crdt::Tag tag,
                          ByteView element);

// Loads the key as it was when exactly `as_of` had been seen. The stored summary describes only the
// present, so all cells are loaded and counted. If they are more than `cells_max`, only the core
// is: the state is not `whole` then, and its summary counts no elements.
Result<Load> load_key_as_of(Engine& engine, const model::KeyName& name,
                            const model::VersionVector& as_of, std::size_t cells_max);
Result<Load> load_element_as_of(Engine& engine, const model::KeyName& name, crdt::Tag tag,
                                ByteView element, const model::VersionVector& as_of);

}  // namespace distkv::storage
