#include "commands/labels.h"

#include "commands/collections/collection.h"
#include "commands/copies/pieces.h"
#include "commands/evaluate.h"
#include "commands/keys/whole_value.h"
#include "commands/words.h"
#include "commands/workspace.h"
#include "crdt/elements.h"
#include "crdt/liveness.h"
#include "crdt/types/hyperloglog.h"
#include "crdt/types/siblings.h"
#include "model/hidden.h"
#include "model/slot.h"

namespace distkv::commands {

using crdt::Tag;
using crdt::Type;
using model::MaybeBytes;

namespace {

using EffectsByKey = std::map<ByteView, std::vector<const crdt::Effect*>>;
using CellValues = std::map<ByteView, std::optional<ByteView>>;

// A merge that reveals more elements of a key takes several entries.
constexpr std::uint64_t kRevealedElementsMax = 512;

EffectsByKey effects_by_key(const storage::ChangeSet& set) {
    EffectsByKey all;
    for (const storage::KeyChange& change : set.keys) {
        for (const crdt::Effect& effect : change.effects) {
            all[change.name.key].push_back(&effect);
        }
    }
    return all;
}

// Returns each element's value as far as the cells alone determine it. The leader labels only what
// differs from this, so it and the journal's reader must both use this function.
CellValues cell_values(const std::vector<const crdt::Effect*>& effects, Type type) {
    CellValues values;
    for (const crdt::Effect* const effect : effects) {
        if (type != Type::kNone && effect->field.tag == crdt::tag_of(type)) {
            values[effect->field.element] = effect->cell.kind == crdt::Kind::kValue
                                                ? std::optional<ByteView>(effect->cell.value)
                                                : std::nullopt;
        } else if (type == Type::kString && effect->field.tag == Tag::kSiblings) {
            if (const auto all = crdt::decode_siblings(effect->cell); all && !all->empty()) {
                values[{}] = all->back().value;
            }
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

// Makes the label of one key.
class LabelMaker {
public:
    LabelMaker(Workspace& keys, OpenKey& key, const std::vector<const crdt::Effect*>& effects)
        : keys_(keys), key_(key), effects_(effects) {}

    // `piece` may be null.
    Result<Label> make(Bytes event, const model::Change* piece) && {
        label_.event = std::move(event);
        if (!view_.exists()) {
            return std::move(label_);
        }
        label_.expires_ms = view_.header.expires_ms;
        crdt::SiblingValues siblings;
        if (key_.is_active && view_.has_siblings) {
            siblings = TRY(crdt::living_siblings(key_.core.group(Tag::kSiblings), view_.header));
        }
        if (crdt::has_element(crdt::tag_of(view_.type))) {
            note_elements(piece);
        } else if (siblings.size() > 1) {
            note_siblings(siblings);
        } else if (key_.revealed != Revealed::kOnlyCells ||
                   std::ranges::any_of(effects_, is_of_a_value)) {
            TRY(note_value());
        } else {
            label_.is_whole = false;
        }
        return std::move(label_);
    }

private:
    // The label lists the siblings themselves, not the result of a merge function. That function
    // can be replaced without a write, and may be so slow that running it for each merge would
    // stall the node.
    void note_siblings(const crdt::SiblingValues& all) {
        label_.type = Type::kSiblings;
        of_cells_ = cell_values(effects_, label_.type);
        std::size_t bytes = 0;
        for (const crdt::SiblingValue& sibling : all) {
            bytes += sibling.value.size();
            label_.parts.emplace_back(Bytes(), sibling.value);
        }
        if (bytes > kPieceStringBytesMax) {  // The feed omits them; the write itself must not fail.
            label_.event = kOmittedEvent;
            label_.parts.clear();
        }
        note({}, label_.parts.empty() ? MaybeBytes(too_large_siblings()) : std::nullopt);
    }

    // Adds the value to the label if the cells do not imply it. Outside active keyspaces a
    // sibling's value is always added, because a reader of release 1.0 cannot decode a cell of
    // siblings.
    void note(ByteView element, MaybeBytes value) {
        if (const auto found = of_cells_.find(element); found == of_cells_.end() ||
                                                        found->second != value ||
                                                        (view_.has_siblings && !key_.is_active)) {
            label_.values.emplace(element, std::move(value));
        }
    }

    // A merge also stores cells that lose to existing ones. The label gives the winning value, so
    // that the reader does not take such a cell for the element's value.
    void note_elements(const model::Change* piece) {
        std::uint64_t shown = 0;
        for (const auto& [field, part] : key_.parts) {
            if (field.tag == crdt::tag_of(view_.type) &&
                (part.changed || of_cells_.contains(field.element))) {
                MaybeBytes value = shown_value(part.cells, view_.type, field.element, view_.header);
                shown += value ? 1 : 0;
                if (!MUTANT(journal_shows_losers) || !of_cells_.contains(field.element)) {
                    note(field.element, std::move(value));
                }
                if (const std::uint64_t ms = expiry_of_field(key_, part)) {
                    label_.lifetimes.emplace(field.element, ms);
                }
            }
        }
        label_.is_whole = piece ? piece->is_whole : shown == key_.core.summary.of(view_.type);
        for (const auto& element :
             piece ? std::span(piece->elements) : std::span<const model::Change::Element>()) {
            note(element.name, element.value);
            if (element.expires_ms != 0) {
                label_.lifetimes.emplace(element.name, element.expires_ms);
            }
        }
    }

    Result<void> note_value() {
        if (!key_.is_active || (view_.type == Type::kString && !view_.has_siblings)) {
            MaybeBytes text = view_.type == Type::kHyperLogLog
                                  ? TRY(crdt::sketch_of(key_.core, {})).encode()
                                  : view_.text();
            label_.is_whole = text.has_value();
            note({}, std::move(text));
            return {};
        }
        model::Change whole = TRY(piece_of(keys_, key_, {}, 1)).change.value();
        label_.type = static_cast<Type>(whole.type);
        of_cells_ = cell_values(effects_, label_.type);
        note({}, std::move(whole.value));
        for (model::Change::Element& part : whole.elements) {
            label_.parts.emplace_back(std::move(part.name), std::move(part.value));
        }
        return {};
    }

    Workspace& keys_;
    OpenKey& key_;
    const std::vector<const crdt::Effect*>& effects_;
    const KeyView view_ = look_at(key_.core, {});
    CellValues of_cells_ = cell_values(effects_, view_.type);
    Label label_{.key = key_.name.key, .type = view_.type, .is_whole = true};
};

}  // namespace

void Workspace::note_event(ByteView event, ByteView key) {
    Bytes& all = labelling_.value().events[Bytes(key)];
    if (!is_among(event, all)) {
        all.append(all.empty() ? "" : " ").append(event);
    }
}

Result<std::vector<Bytes>> Workspace::label_merges(bool all) {
    std::vector<Bytes> later;
    for (auto& [name, key] : keys_) {
        if (!labelling_ || !model::is_copied(name) || key.written < first_) {
            continue;
        }
        if (key.revealed == Revealed::kOnlyCells && !all) {
            note_event(kMergeEvent, name);
        } else if (all || key.revealed == Revealed::kAfterSweep ||
                   !TRY(label_piece(key, {}, kRevealedElementsMax)).empty()) {
            labelling_->events.erase(name);
            later.push_back(name);
        }
    }
    return later;
}

Result<Bytes> Workspace::label_piece(OpenKey& key, ByteView from, std::uint64_t elements_max) {
    CHECK(dot_.origin == model::kLocalOrigin && now_ == Hlc{}, "it is for merges");
    if (!labelling_) {
        return {};
    }
    note_event(kMergeEvent, key.name.key);
    key.revealed = Revealed::kWholeKey;
    if (key.is_gone() || !crdt::has_element(crdt::tag_of(crdt::type_at(key.core, {})))) {
        return {};
    }
    Piece piece = TRY(piece_of(*this, key, from, elements_max));
    labelling_->pieces[key.name.key] = std::move(piece.change).value();
    return std::move(piece.next);
}

// Labels the keys that clients or merges have changed. A sweep changes rows too, but it changes no
// value and has no event, so it gets no label.
Result<std::vector<Label>> Workspace::labels() {
    const Result<storage::ChangeSet> set = storage::decode_change_set(written_.changes, {});
    if (!set) {
        return too_many_changes();
    }
    EffectsByKey effects = effects_by_key(*set);
    std::vector<Label> all;
    // Expiry is ignored here: a label shows the deadline even if it has passed.
    const Hlc now = std::exchange(now_, {});
    for (auto& [name, key] : keys_) {
        Bytes& event = labelling_.value().events[name];
        const bool is_labelled = dot_.origin == model::kLocalOrigin
                                     ? !event.empty()
                                     : key.changed && (!event.empty() || key.written >= first_);
        if (is_labelled && model::is_copied(name)) {
            const auto piece = labelling_->pieces.find(name);
            all.push_back(
                TRY(LabelMaker(*this, key, effects[name])
                        .make(std::move(event),
                              piece == labelling_->pieces.end() ? nullptr : &piece->second)));
        }
    }
    now_ = now;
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
        for (const auto& [name, value] : label.parts) {
            change.elements.push_back({name, value});
        }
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
