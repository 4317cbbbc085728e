#include "commands/labels.h"

#include <algorithm>

#include "commands/collections/collection.h"
#include "commands/key_view.h"
#include "commands/words.h"
#include "commands/workspace.h"
#include "crdt/counted.h"
#include "crdt/elements.h"
#include "crdt/liveness.h"
#include "crdt/types/hyperloglog.h"
#include "model/hidden.h"
#include "model/slot.h"

namespace distkv::commands {

using crdt::Tag;
using crdt::Type;
using model::MaybeBytes;

namespace {

using EffectsByKey = std::map<ByteView, std::vector<const crdt::Effect*>>;
using CellValues = std::map<ByteView, std::optional<ByteView>>;

EffectsByKey effects_by_key(const storage::ChangeSet& set) {
    EffectsByKey all;
    for (const storage::KeyChange& change : set.keys) {
        for (const crdt::Effect& effect : change.effects) {
            all[change.name.key].push_back(&effect);
        }
    }
    return all;
}

// What the cells alone say of each element. The leader and the reader must agree on it.
CellValues cell_values(const std::vector<const crdt::Effect*>& effects, Type type) {
    CellValues values;
    for (const crdt::Effect* const effect : effects) {
        if (type != Type::kNone && effect->field.tag == crdt::tag_of(type)) {
            values[effect->field.element] = effect->cell.kind == crdt::Kind::kValue
                                                ? std::optional<ByteView>(effect->cell.value)
                                                : std::nullopt;
        }
    }
    return values;
}

MaybeBytes shown_value(const crdt::KeyState& cells, Type type, ByteView element,
                       const crdt::Header& header) {
    if (type == Type::kMap) {
        return crdt::counted_text(cells, Tag::kMapField, element, header);
    }
    if (type == Type::kSortedSet) {
        return crdt::score_in(cells, element, header).transform(crdt::encode_score);
    }
    return crdt::shows(cells.all(), header) ? crdt::winner(cells.all(), header)->cell.value
                                            : MaybeBytes();
}

bool is_of_a_value(const crdt::Effect* effect) {
    return effect->field.tag > Tag::kDebris && !crdt::has_element(effect->field.tag);
}

Result<Label> label_of(const OpenKey& key, const std::vector<const crdt::Effect*>& effects) {
    const KeyView view = look_at(key.core, {});
    Label label{.key = key.name.key, .type = view.type, .is_whole = true};
    if (!view.exists()) {
        return label;
    }
    label.expires_ms = view.header.expires_ms;
    const CellValues of_cells = cell_values(effects, view.type);
    std::uint64_t shown = 0;
    const auto note = [&](ByteView element, MaybeBytes value) {
        shown += value ? 1 : 0;
        if (const auto found = of_cells.find(element);
            found == of_cells.end() || found->second != value) {
            label.values.emplace(element, std::move(value));
        }
    };
    const Tag tag = crdt::tag_of(view.type);
    if (crdt::has_element(tag)) {
        for (const auto& [field, part] : key.parts) {
            if (part.changed && field.tag == tag) {
                note(field.element, shown_value(part.cells, view.type, field.element, view.header));
                if (const std::uint64_t ms = expiry_of_field(key, part)) {
                    label.lifetimes.emplace(field.element, ms);
                }
            }
        }
    } else if (std::ranges::any_of(effects, is_of_a_value)) {
        note({}, view.type == Type::kHyperLogLog ? TRY(crdt::sketch_of(key.core, {})).encode()
                                                 : view.text());
    }
    label.is_whole = shown == (crdt::has_element(tag) ? key.core.summary.of(view.type) : 1);
    return label;
}

}  // namespace

void Workspace::note_event(ByteView event, ByteView key) {
    Bytes& all = events_.value()[Bytes(key)];
    if (!is_among(event, all)) {
        all.append(all.empty() ? "" : " ").append(event);
    }
}

// A sweep changes rows, but has no event and is no client's write.
Result<std::vector<Label>> Workspace::labels() {
    const Result<storage::ChangeSet> set = storage::decode_change_set(written_.changes, {});
    if (!set) {
        return too_many_changes();
    }
    EffectsByKey effects = effects_by_key(*set);
    std::vector<Label> all;
    for (const auto& [name, key] : keys_) {
        Bytes& event = events_.value()[name];
        if (key.changed && model::is_copied(name) && (!event.empty() || key.written >= first_)) {
            all.push_back(TRY(label_of(key, effects[name])));
            all.back().event = std::move(event);
        }
    }
    return all;
}

void add_changes(const storage::ChangeSet& set, const std::vector<Label>& labels,
                 const model::Change& like, std::vector<model::Change>& changes) {
    EffectsByKey effects = effects_by_key(set);
    for (const Label& label : labels) {
        model::Change& change = changes.emplace_back(like);
        change.slot = model::slot_of(label.key);
        change.key = label.key;
        change.event = label.event;
        change.type = std::to_underlying(label.type);
        change.is_whole = label.is_whole;
        change.expires_ms = label.expires_ms;
        CellValues values = cell_values(effects[label.key], label.type);
        for (const auto& [element, value] : label.values) {
            values[element] = value;
        }
        for (const auto& [name, value] : values) {
            if (!crdt::has_element(crdt::tag_of(label.type))) {
                change.value = value;
            } else {
                auto& element = change.elements.emplace_back(Bytes(name), MaybeBytes(value));
                const auto lifetime = label.lifetimes.find(element.name);
                element.expires_ms = lifetime == label.lifetimes.end() ? 0 : lifetime->second;
            }
        }
    }
}

}  // namespace distkv::commands
