#include "storage/change_set.h"

#include <utility>

#include "base/fields.h"
#include "base/limits.h"
#include "storage/version_key.h"

namespace distkv::storage {

using base::Bytes;
using base::kUnbounded;
using base::Like;
using base::Result;
namespace limits = base::limits;

namespace {

enum class SummaryChange : std::uint8_t { kNone = 0, kPut = 1, kGone = 2 };

void row_name_fields(auto& f, auto& field, auto& dot) {
    f.fixed(field.tag);
    f.bytes(field.element, limits::kElementBytesMax);
    f(dot);
    if (f.is_reading()) {
        f.check(crdt::is_known(field.tag) && field.tag != crdt::Tag::kSummary &&
                    (crdt::has_element(field.tag) || field.element.empty()),
                "a change names an invalid cell");
    }
    f.derive(field.owner, crdt::is_shared(field.tag) ? model::Origin() : dot.origin);
}

void effect_fields(auto& f, auto& effect) {
    row_name_fields(f, effect.field, effect.cell.dot);
    f.nested(
        effect.cell, limits::kFrameBytesMax,
        [&](base::ByteView bytes) { return crdt::decode_cell(bytes, effect.cell.dot); },
        [](const crdt::Cell& cell, base::Encoder& out) { crdt::encode_cell(cell, out); });
    if (f.is_reading()) {
        f.check(crdt::check_cell(effect.field, effect.cell));
    }
}

void summary_fields(auto& f, auto& summary) {
    auto change = !summary                     ? SummaryChange::kNone
                  : summary == crdt::Summary{} ? SummaryChange::kGone
                                               : SummaryChange::kPut;
    f.choice(change, SummaryChange::kGone, "change of a summary");
    if (change == SummaryChange::kPut) {
        f.nested(f.present(summary), limits::kFrameBytesMax, crdt::decode_summary,
                 crdt::encode_summary);
        f.check(summary != crdt::Summary{}, "an empty summary must be written as a removal");
    } else if (change == SummaryChange::kGone) {
        f.derive(summary, crdt::Summary{});
    }
}

void slot_and_key_fields(auto& f, auto& name) {
    f.number(name.slot, model::kSlots - 1, "slot");
    f.bytes(name.key, limits::kKeyBytesMax);
}

}  // namespace

void fields(auto& f, Like<RowName> auto& row) {
    row_name_fields(f, row.field, row.dot);
}

// The reader gives `space` to the keys.
void fields(auto& f, Like<ChangeSet> auto& changes, model::SpaceId space) {
    f.version(1);
    f.list(changes.keys, kUnbounded, "key", [&](auto& f, auto& change) {
        f.derive(change.name.space, space);
        slot_and_key_fields(f, change.name);
        summary_fields(f, change.summary);
        f.list(change.effects, kUnbounded, "cell",
               [](auto& f, auto& effect) { effect_fields(f, effect); });
        f.list(change.superseded, kUnbounded, "superseded version");
    });
}

void encode_change_set(const ChangeSet& changes, base::Encoder& out) {
    base::write_fields(out, changes, base::fields_with(model::SpaceId{}));
}

Bytes encode_change_set(const ChangeSet& changes) {
    base::Encoder out;
    encode_change_set(changes, out);
    return std::move(out).take();
}

Result<ChangeSet> decode_change_set(base::ByteView bytes, model::SpaceId space) {
    return base::from_bytes<ChangeSet>(bytes, "a change set", base::fields_with(space));
}

KeyChange merge_into(crdt::KeyState& state, const model::KeyName& name, crdt::Effects effects) {
    KeyChange change{.name = name, .effects = {}, .summary = {}, .superseded = {}};
    change.effects.reserve(effects.size());
    const crdt::Summary before = state.summary;
    for (crdt::Effect& effect : effects) {
        const bool changed = crdt::merge(state, effect);
        const crdt::Cell& newest = *std::as_const(state).find(effect.field);
        const bool lost = newest.dot != effect.cell.dot;
        if (lost && crdt::is_shared(effect.field.tag)) {
            // The losing cell is still a version: it is stored below the newest in the history.
            change.effects.push_back(effect);
        }
        if (changed) {
            // Store the merged cell, not the incoming one: it keeps what earlier versions knew.
            if (lost) {
                effect.cell = newest;
            } else {
                effect.cell.clears = newest.clears;
                effect.cell.absorbed = newest.absorbed;
            }
            change.effects.push_back(std::move(effect));
        }
    }
    if (state.summary != before) {
        change.summary = state.summary;
    }
    return change;
}

namespace {

void put_version(Batch& batch, const model::KeyName& name, const crdt::Effect& effect) {
    const auto key = [&](Bytes& into) {
        put_version_key(name, effect.field, effect.cell.dot, into);
    };
    batch.add(Batch::Kind::kPut, key, crdt::encode_cell(effect.cell));
}

void remove_version(Batch& batch, const model::KeyName& name, const RowName& row) {
    const auto key = [&](Bytes& into) { put_version_key(name, row.field, row.dot, into); };
    batch.add(Batch::Kind::kRemove, key, {});
}

void add_summary_to(Batch& batch, const KeyChange& change) {
    if (change.summary == crdt::Summary{}) {
        batch.remove(summary_key(change.name));
    } else if (change.summary) {
        batch.put(summary_key(change.name), crdt::encode_summary(*change.summary));
    }
}

}  // namespace

void add_to(Batch& batch, const KeyChange& change) {
    for (const crdt::Effect& effect : change.effects) {
        put_version(batch, change.name, effect);
    }
    add_summary_to(batch, change);
}

void encode_superseded(const ChangeSet& changes, base::Encoder& out) {
    base::ToBytes f(out);
    for (const KeyChange& change : changes.keys) {
        if (!change.superseded.empty()) {
            slot_and_key_fields(f, change.name);
            f.list(change.superseded, kUnbounded, "superseded version");
        }
    }
}

// Reads one row at a time, so that it builds no list.
Result<void> remove_superseded(base::ByteView names, model::SpaceId space, Batch& batch) {
    base::Decoder in(names);
    base::FromBytes f(in);
    model::KeyName name{.space = space};
    RowName row;
    while (!in.rest().empty()) {
        std::uint64_t rows = 0;
        slot_and_key_fields(f, name);
        for (f(rows); rows > 0 && f.ok(); --rows) {
            f(row);
            if (f.ok()) {
                remove_version(batch, name, row);
            }
        }
    }
    return f.ok() ? Result<void>() : std::move(f).error();
}

Batch to_batch(const ChangeSet& changes) {
    Batch batch;
    for (const KeyChange& change : changes.keys) {
        add_to(batch, change);
    }
    return batch;
}

}  // namespace distkv::storage
