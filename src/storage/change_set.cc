#include "storage/change_set.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/codec.h"
#include "base/limits.h"
#include "storage/version_key.h"

namespace distkv::storage {

using base::Bytes;
using base::Errc;
using base::fail;
using base::Result;
namespace limits = base::limits;

namespace {

constexpr std::uint64_t kReservedMax = 16;  // For a count that is not checked yet.

enum class SummaryChange : std::uint8_t { kNone = 0, kPut = 1, kGone = 2 };

void encode_row_name(base::Encoder& out, const crdt::Field& field, const model::Dot& dot) {
    out.fixed(static_cast<std::uint8_t>(field.tag));
    out.bytes(field.element);
    dot.encode(out);
}

// These decode in place: to move a cell costs as much as to decode it.
Result<void> decode_row_name(base::Decoder& in, crdt::Field& field, model::Dot& dot) {
    field.tag = static_cast<crdt::Tag>(TRY(in.fixed<std::uint8_t>()));
    field.element = TRY(in.bytes(limits::kElementBytesMax));
    dot = TRY(model::Dot::decode(in));
    if (!crdt::is_known(field.tag) || field.tag == crdt::Tag::kSummary ||
        (!crdt::has_element(field.tag) && !field.element.empty())) {
        return fail(Errc::kCorrupt, "a change of a cell that cannot be");
    }
    field.owner = crdt::is_shared(field.tag) ? model::Origin() : dot.origin;
    return {};
}

Result<void> decode_effect(base::Decoder& in, crdt::Effect& effect) {
    model::Dot dot;
    TRY(decode_row_name(in, effect.field, dot));
    effect.cell = TRY(crdt::decode_cell(TRY(in.bytes(limits::kFrameBytesMax)), dot));
    return crdt::check_cell(effect.field, effect.cell);
}

Result<void> decode_key(base::Decoder& in, std::uint8_t version, model::SpaceId space,
                        KeyChange& change) {
    change.name.space = version == 1 ? model::SpaceId{TRY(in.varint())} : space;
    change.name.slot.value = TRY(in.varint());
    if (change.name.space != space || change.name.slot.value >= model::kSlots) {
        return fail(Errc::kCorrupt, "a change of keys that are not in this partition");
    }
    change.name.key = Bytes(TRY(in.bytes(limits::kKeyBytesMax)));
    const std::uint8_t summary = TRY(in.fixed<std::uint8_t>());
    if (summary > static_cast<std::uint8_t>(SummaryChange::kGone)) {
        return fail(Errc::kCorrupt, "a change of a summary of an unknown kind");
    }
    if (summary == static_cast<std::uint8_t>(SummaryChange::kPut)) {
        change.summary = TRY(crdt::decode_summary(TRY(in.bytes(limits::kFrameBytesMax))));
        if (change.summary == crdt::Summary{}) {
            return fail(Errc::kCorrupt, "an empty summary is written as one that goes");
        }
    } else if (summary == static_cast<std::uint8_t>(SummaryChange::kGone)) {
        change.summary = crdt::Summary{};
    }
    const std::uint64_t cells = TRY(in.varint());
    change.effects.reserve(std::min(cells, kReservedMax));
    for (std::uint64_t i = 0; i < cells; ++i) {
        TRY(decode_effect(in, change.effects.emplace_back()));
    }
    const std::uint64_t superseded = TRY(in.varint());
    change.superseded.reserve(std::min(superseded, kReservedMax));
    for (std::uint64_t i = 0; i < superseded; ++i) {
        RowName& row = change.superseded.emplace_back();
        TRY(decode_row_name(in, row.field, row.dot));
    }
    return {};
}

}  // namespace

void encode_change_set(const ChangeSet& changes, base::Encoder& out, std::uint8_t version) {
    out.fixed(version);
    out.varint(changes.keys.size());
    for (const KeyChange& change : changes.keys) {
        if (version == 1) {
            out.varint(change.name.space.value);
        }
        out.varint(change.name.slot.value);
        out.bytes(change.name.key);
        const bool gone = change.summary == crdt::Summary{};
        out.fixed(static_cast<std::uint8_t>(!change.summary ? SummaryChange::kNone
                                            : gone          ? SummaryChange::kGone
                                                            : SummaryChange::kPut));
        if (change.summary && !gone) {
            out.bytes(crdt::encode_summary(*change.summary));
        }
        out.varint(change.effects.size());
        for (const crdt::Effect& effect : change.effects) {
            encode_row_name(out, effect.field, effect.cell.dot);
            out.nested([&] { crdt::encode_cell(effect.cell, out); });
        }
        out.varint(change.superseded.size());
        for (const RowName& row : change.superseded) {
            encode_row_name(out, row.field, row.dot);
        }
    }
}

Bytes encode_change_set(const ChangeSet& changes, std::uint8_t version) {
    base::Encoder out;
    encode_change_set(changes, out, version);
    return std::move(out).take();
}

Result<ChangeSet> decode_change_set(base::ByteView bytes, model::SpaceId space) {
    base::Decoder in(bytes);
    const std::uint8_t version = TRY(in.version(kChangeSetVersion));
    ChangeSet changes;
    const std::uint64_t keys = TRY(in.varint());
    changes.keys.reserve(std::min(keys, kReservedMax));
    for (std::uint64_t i = 0; i < keys; ++i) {
        TRY(decode_key(in, version, space, changes.keys.emplace_back()));
    }
    TRY(in.finish());
    return changes;
}

KeyChange merge_into(crdt::KeyState& state, const model::KeyName& name, crdt::Effects effects,
                     std::vector<crdt::Dropped>& dropped) {
    KeyChange change{.name = name, .effects = {}, .summary = {}, .superseded = {}};
    change.effects.reserve(effects.size());
    const crdt::Summary before = state.summary;
    for (crdt::Effect& effect : effects) {
        crdt::Merged merged = crdt::merge(state, effect);
        const crdt::Cell& newest = *std::as_const(state).find(effect.field);
        const bool lost = newest.dot != effect.cell.dot;
        if (lost && crdt::is_shared(effect.field.tag)) {
            // The losing cell is still a version: it is stored below the newest in the history.
            change.effects.push_back(effect);
        }
        if (merged.changed) {
            // Store the merged cell, not the incoming one: it keeps what earlier versions knew.
            if (lost) {
                effect.cell = newest;
            } else {
                effect.cell.clears = newest.clears;
                effect.cell.absorbed = newest.absorbed;
            }
            change.effects.push_back(std::move(effect));
        }
        dropped.insert(dropped.end(), std::make_move_iterator(merged.dropped.begin()),
                       std::make_move_iterator(merged.dropped.end()));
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

void add_present_to(Batch& batch, const KeyChange& change) {
    std::size_t unborn = 0;  // Counts cells that this change both writes and supersedes.
    for (const crdt::Effect& effect : change.effects) {
        const bool stays = std::ranges::none_of(change.superseded, [&](const RowName& row) {
            return row.dot == effect.cell.dot && row.field == effect.field;
        });
        if (stays) {
            put_version(batch, change.name, effect);
        } else {
            ++unborn;
        }
    }
    for (const RowName& row : change.superseded) {
        const bool stored =
            unborn == 0 || std::ranges::none_of(change.effects, [&](const crdt::Effect& effect) {
                return effect.cell.dot == row.dot && effect.field == row.field;
            });
        if (stored) {
            remove_version(batch, change.name, row);
        }
    }
    add_summary_to(batch, change);
}

void encode_superseded(const ChangeSet& changes, base::Encoder& out) {
    for (const KeyChange& change : changes.keys) {
        if (change.superseded.empty()) {
            continue;
        }
        out.varint(change.name.slot.value);
        out.bytes(change.name.key);
        out.varint(change.superseded.size());
        for (const RowName& row : change.superseded) {
            encode_row_name(out, row.field, row.dot);
        }
    }
}

Result<void> remove_superseded(base::ByteView names, model::SpaceId space, Batch& batch) {
    base::Decoder in(names);
    model::KeyName name{.space = space};
    RowName row;
    while (!in.rest().empty()) {
        name.slot.value = TRY(in.varint());
        name.key = TRY(in.bytes(limits::kKeyBytesMax));
        if (name.slot.value >= model::kSlots) {
            return fail(Errc::kCorrupt, "a superseded version in a slot that cannot be");
        }
        const std::uint64_t rows = TRY(in.varint());
        for (std::uint64_t i = 0; i < rows; ++i) {
            TRY(decode_row_name(in, row.field, row.dot));
            remove_version(batch, name, row);
        }
    }
    return {};
}

Batch to_batch(const ChangeSet& changes) {
    Batch batch;
    for (const KeyChange& change : changes.keys) {
        add_to(batch, change);
    }
    return batch;
}

}  // namespace distkv::storage
