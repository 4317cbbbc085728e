#include "storage/key_load.h"

#include "crdt/liveness.h"
#include "crdt/merge.h"

namespace distkv::storage {

using crdt::KeyState;
using crdt::Tag;
using model::KeyName;

VersionWalk::VersionWalk(std::unique_ptr<Cursor> cursor, Range range,
                         const model::VersionVector* as_of)
    : cursor_(std::move(cursor)), range_(std::move(range)), as_of_(as_of) {
    if (as_of_ != nullptr) {
        newest_wanted_ = {};
        for (const auto& [origin, stamp] : as_of_->entries()) {
            newest_wanted_ = std::max(newest_wanted_, stamp);
        }
    }
}

Result<VersionWalk> VersionWalk::over(Engine& engine, Range range, const Snapshot* at,
                                      const model::VersionVector* as_of) {
    auto cursor = TRY(engine.cursor(range, at));
    return VersionWalk(std::move(cursor), std::move(range), as_of);
}

Result<WalkResult> VersionWalk::seek(ByteView from) {
    wanted_ = Bytes(from);
    const Cursor::SeekResult place = TRY(cursor_->seek(wanted_));
    if (place != Cursor::SeekResult::kAtKey) {
        return place == Cursor::SeekResult::kEnd ? WalkResult::kEnd : WalkResult::kWouldBlock;
    }
    return settle();
}

// Moves the cursor from the first version or summary that may count to the one that does.
Result<WalkResult> VersionWalk::settle() {
    for (;;) {
        const VersionKey at = TRY(key());
        if (at.is_summary()) {
            return WalkResult::kAtSummary;
        }
        if (as_of_ == nullptr || as_of_->covers(at.dot)) {
            return WalkResult::kAtCell;
        }
        const ByteView field = raw_key().substr(0, TRY(extents_of(raw_key())).field);
        // For an owned cell the wanted version is known exactly. For a shared cell, only the stamp
        // at which to start looking is known.
        const Hlc stamp =
            crdt::is_shared(at.field.tag) ? newest_wanted_ : as_of_->of(at.field.owner);
        Bytes target = versions_from(Bytes(field), stamp);
        if (stamp == Hlc{}) {
            target = behind(Bytes(field));
        }
        Cursor::SeekResult place = Cursor::SeekResult::kEnd;
        if (target <= raw_key()) {
            wanted_ = Bytes(raw_key()) + '\0';
            place = TRY(cursor_->next());
        } else {
            wanted_ = std::move(target);
            place = TRY(cursor_->seek(wanted_));
        }
        if (place != Cursor::SeekResult::kAtKey) {
            return place == Cursor::SeekResult::kEnd ? WalkResult::kEnd : WalkResult::kWouldBlock;
        }
    }
}

Result<WalkResult> VersionWalk::next() {
    return seek(behind(Bytes(raw_key().substr(0, TRY(extents_of(raw_key())).field))));
}

Result<WalkResult> VersionWalk::next_key() {
    return seek(behind(Bytes(raw_key().substr(0, TRY(extents_of(raw_key())).key))));
}

Result<crdt::Effect> decode_effect(VersionKey key, ByteView value) {
    crdt::Cell cell = TRY(crdt::decode_cell(value, key.dot));
    TRY(crdt::check_cell(key.field, cell));
    return crdt::Effect{std::move(key.field), std::move(cell)};
}

Result<crdt::Effect> VersionWalk::cell() const {
    return decode_effect(TRY(key()), raw_value());
}

// ---- Loading a key

namespace {

void put_unless_void(KeyState& state, crdt::Effect cell) {
    if (!crdt::is_void(cell)) {
        state.put(std::move(cell));
    }
}

// Adds the cells of the range, until there are more than `cells_max`. Returns false if some rows
// are not in memory.
Result<bool> add_range(VersionWalk& walk, ByteView from, ByteView until, Load& load,
                       std::size_t cells_max = SIZE_MAX) {
    WalkResult place = TRY(walk.seek(from));
    while (place != WalkResult::kEnd && place != WalkResult::kWouldBlock &&
           walk.raw_key() < until) {
        if (load.state->all().size() > cells_max) {
            return true;
        }
        if (place == WalkResult::kAtSummary) {
            load.state->summary = TRY(crdt::decode_summary(walk.raw_value()));
        } else {
            put_unless_void(*load.state, TRY(walk.cell()));
        }
        place = TRY(walk.next());
    }
    if (place == WalkResult::kWouldBlock) {
        load.missing = walk.missing();
        load.state.reset();
    }
    return load.state.has_value();
}

Bytes end_of_core(const KeyName& name) {
    Bytes end = tag_prefix(name, Tag::kRegister);
    end.back() = static_cast<char>(end.back() + 1);
    return end;
}

// Loads a key that is only a register, or absent, in one lookup. Returns false for any other key.
Result<bool> load_plain(Engine& engine, const KeyName& name, Load& load) {
    const Bytes prefix = key_prefix(name);
    const Bytes end = end_of_core(name);
    const First first = TRY(engine.first(prefix, end));
    if (first.presence == Presence::kWouldBlock) {
        load = {.state = {}, .missing = {prefix, end}};
        return true;
    }
    if (first.presence == Presence::kAbsent) {
        return true;
    }
    if (first.key[prefix.size()] != static_cast<char>(Tag::kRegister)) {
        return false;
    }
    const auto dot = TRY(decode_register_suffix(first.key.substr(prefix.size() + 1)));
    crdt::Cell cell = TRY(crdt::decode_cell(first.value, dot));
    crdt::Effect effect{{.tag = Tag::kRegister}, std::move(cell)};
    TRY(crdt::check_cell(effect.field, effect.cell));
    put_unless_void(*load.state, std::move(effect));
    return true;
}

}  // namespace

Result<Load> load_core(Engine& engine, const KeyName& name) {
    Load load{.state = KeyState{}, .missing = {}};
    load.state->whole = false;
    if (!TRY(load_plain(engine, name, load))) {
        // Engines find one part faster than a whole key (version_key.h).
        const Range range{key_prefix(name), end_of_core(name)};
        auto walk = TRY(VersionWalk::over(engine, range, nullptr, nullptr));
        static_cast<void>(TRY(add_range(walk, range.from, range.until, load)));
    }
    return load;
}

Result<Load> load_element(Engine& engine, const KeyName& name, Tag tag, ByteView element) {
    KeyState cells;
    for (std::optional each = tag; each; each = crdt::amount_tag(*each)) {
        for (Range rows = everything_below(element_prefix(name, *each, element));;) {
            const First first = TRY(engine.first(rows.from, rows.until));
            if (first.presence == Presence::kWouldBlock) {
                return Load{.state = {}, .missing = std::move(rows)};
            }
            if (first.presence == Presence::kAbsent) {
                break;
            }
            put_unless_void(cells,
                            TRY(decode_effect(TRY(decode_version_key(first.key)), first.value)));
            if (crdt::is_shared(*each)) {
                break;  // It has only one cell.
            }
            rows.from = behind(Bytes(first.key.substr(0, TRY(extents_of(first.key)).field)));
        }
    }
    return Load{.state = std::move(cells), .missing = {}};
}

// The past has no short way. A collection that was emptied since has lost its summary, so its core
// looks like that of a plain key.
Result<Load> load_key_as_of(Engine& engine, const KeyName& name, const model::VersionVector& as_of,
                            std::size_t cells_max) {
    Load load{.state = KeyState{}, .missing = {}};
    const Range range = everything_below(key_prefix(name));
    auto walk = TRY(VersionWalk::over(engine, range, nullptr, &as_of));
    if (!TRY(add_range(walk, range.from, range.until, load, cells_max))) {
        return load;
    }
    const bool is_whole = load.state->all().size() <= cells_max;
    if (!is_whole) {
        load.state = KeyState();
        if (!TRY(add_range(walk, range.from, end_of_core(name), load))) {
            return load;
        }
    }
    load.state->summary = crdt::summarize(*load.state);
    load.state->whole = is_whole;
    return load;
}

Result<Load> load_element_as_of(Engine& engine, const KeyName& name, Tag tag, ByteView element,
                                const model::VersionVector& as_of) {
    Load load{.state = KeyState{}, .missing = {}};
    for (std::optional each = tag; each && load.state; each = crdt::amount_tag(*each)) {
        const Range range = everything_below(element_prefix(name, *each, element));
        auto walk = TRY(VersionWalk::over(engine, range, nullptr, &as_of));
        static_cast<void>(TRY(add_range(walk, range.from, range.until, load)));
    }
    return load;
}

}  // namespace distkv::storage
