#include "commands/active/merge.h"

#include "commands/active/conflicts.h"
#include "commands/active/renewals.h"
#include "commands/collections/collection.h"
#include "commands/coordination/guard.h"
#include "commands/evaluate.h"
#include "crdt/elements.h"
#include "crdt/liveness.h"
#include "model/hidden.h"
#include "model/slot.h"

namespace distkv::commands {

using crdt::Cell;
using crdt::Effect;
using crdt::KeyState;
using crdt::Tag;
using crdt::Type;

namespace {

constexpr Duration kMergeIsLateAfter = std::chrono::seconds(2);
// These types have no elements, and the summary counts each as one.
constexpr Tag kCountedCoreTags[] = {Tag::kSiblings, Tag::kFlag, Tag::kEscrow, Tag::kSketch};

// Replaces a cell by a newer version, which inherits what the older one has cleared and absorbed
// (crdt/cell.h).
void put_newer(KeyState& cells, Effect effect, storage::KeyChange& change) {
    if (const Cell* const older = cells.find(effect.field)) {
        effect.cell.clears.join(older->clears);
        crdt::join(effect.cell.absorbed, older->absorbed);
        change.superseded.push_back({effect.field, older->dot});
    }
    change.effects.push_back(effect);
    cells.put(std::move(effect));
}

// Logs the lesser of two values, unless it was knowingly replaced or nothing is lost.
Result<void> judge_values(Workspace& keys, const OpenKey& key, const Effect& came,
                          const Cell& there) {
    const auto [loser, winner] = std::ranges::minmax(came.cell, there, {}, &Cell::dot);
    if (loser.kind != crdt::Kind::kValue || winner.kind != crdt::Kind::kValue ||
        loser.dot.origin == winner.dot.origin || winner.clears.covers(loser.dot) ||
        key.header.cleared.covers(loser.dot) || loser.value == winner.value) {
        return {};
    }
    if (model::hidden_kind(key.name.key) == model::Hidden::kIdempotency) {
        return log_second_run(keys, model::name_in(key.name.key), loser.value, winner.value);
    }
    const Type type = crdt::type_of(came.field.tag);
    return log_conflict(keys, {.key = key.name.key,
                               .element = came.field.element,
                               .loser = {type, loser.dot, loser.clears, loser.value},
                               .winner = {type, winner.dot, winner.clears, winner.value}});
}

bool has_type(const OpenKey& key, Type type) {
    return type == Type::kString ? crdt::string_shows(key.core, key.header)
                                 : key.core.summary.of(type) > 0;
}

Result<void> log_types(Workspace& keys, const OpenKey& key, Conflict::Side one,
                       Conflict::Side other) {
    if (other.type < one.type) {
        std::swap(one, other);
    }
    if (one.type == Type::kString) {
        one.value = crdt::counted_text(key.core, Tag::kRegister, {}, key.header).value_or("");
    }
    return log_conflict(keys, {.key = key.name.key,
                               .loser = std::move(one),
                               .winner = std::move(other),
                               .rule = Conflict::Rule::kGreaterType});
}

// Logs a member of a remove-wins set that a removal hides without having seen it.
Result<void> judge_removal(Workspace& keys, const OpenKey& key, KeyState::Group group,
                           const Effect& added) {
    for (const Effect& each : group) {
        if (each.cell.kind == crdt::Kind::kGone && !crdt::is_covered(each, group, key.header)) {
            return log_conflict(keys,
                                {.key = key.name.key,
                                 .element = added.field.element,
                                 .loser = {Type::kRemoveWinsSet, added.cell.dot, added.cell.clears},
                                 .winner = {Type::kNone, each.cell.dot, each.cell.clears},
                                 .rule = Conflict::Rule::kRemoveWins});
        }
    }
    return {};
}

Result<void> merge_element(Workspace& keys, OpenKey& key, Part& part, const Effect& effect,
                           storage::KeyChange& change) {
    const auto& [tag, element, owner] = effect.field;
    Collection collection(keys, key, crdt::type_of(tag));
    const Collection::Counted before = collection.counted(part, element);
    put_newer(part.cells, effect, change);
    part.changed = true;
    key.core.summary.written.raise(effect.cell.dot);
    const KeyState::Group group = part.cells.group(tag, element);
    const Effect* const best = crdt::winner(group, key.header);
    if (tag == Tag::kStrictMember && best != nullptr) {
        TRY(judge_removal(keys, key, group, *best));
    }
    for (const Effect& each : group) {
        if (&each != best && tag != Tag::kStreamPart && crdt::lives(each, group, key.header) &&
            (each.field.owner == owner || best->field.owner == owner)) {
            TRY(judge_values(keys, key, each, best->cell));
        }
    }
    static_cast<void>(TRY(collection.recount(part, element, before)));
    return {};
}

// Returns as merge_cell() does.
Result<bool> merge_core(Workspace& keys, OpenKey& key, const Effect& effect,
                        storage::KeyChange& change) {
    const Tag tag = effect.field.tag;
    const bool deletes = tag == Tag::kHeader && !key.header.cleared.covers(effect.cell.clears);
    put_newer(key.core, effect, change);
    key.header = crdt::header_of(key.core);
    crdt::Summary& summary = key.core.summary;
    summary.uncounted = summary.uncounted || tag == Tag::kHeader || tag == Tag::kCount;
    if (std::ranges::count(kCountedCoreTags, tag) > 0) {
        summary.written.raise(effect.cell.dot);
    }
    if (deletes) {
        const crdt::Summary before = summary;
        summary.forget_elements();
        key.header.fields = {};
        TRY(keys.sweep_deleted(key, before));
    }
    if (!summary.written.empty()) {
        for (const Tag each : kCountedCoreTags) {
            summary.live[static_cast<std::size_t>(crdt::type_of(each))] =
                crdt::shows(key.core.group(each), key.header) ? 1 : 0;
        }
    }
    return !deletes || !crdt::has_debris(key.core) || key.header.cleared.covers(summary.written);
}

}  // namespace

// The tag is the least number that lies in the slots, as in service::named_partitions().
Bytes tag_in(model::SlotRange slots) {
    for (std::uint64_t number = 0;; ++number) {
        const SlotId slot = model::slot_of(std::to_string(number));
        if (slots.from <= slot && slot < slots.until) {
            return fmt::format("{{{}}}", number);
        }
    }
}

Result<OpenKey*> open_to_merge(Workspace& keys, ByteView name, std::span<const Effect> effects) {
    OpenKey* const key = TRY(keys.open(name));
    for (const auto& [field, cell] : effects) {
        if (crdt::has_element(field.tag)) {
            static_cast<void>(keys.part(*key, crdt::value_tag(field.tag), field.element));
        }
    }
    return key;
}

Result<void> note_if_late(Workspace& keys, const OpenKey& key, const Effect& effect,
                          const model::VersionVector& known) {
    using enum Conflict::Rule;
    const auto& [field, cell] = effect;
    if (keys.writer().dot.hlc < cell.dot.hlc.ahead_by(kMergeIsLateAfter) ||
        field.tag == Tag::kHeader || field.tag == Tag::kRegister || field.tag == Tag::kEscrow) {
        return {};
    }
    model::VersionVector written = key.core.summary.written;
    for (const Effect& each : key.core.all()) {
        written.raise(each.cell.dot);
    }
    for (const auto& [origin, stamp] : written.entries()) {
        if (origin.is_active() && origin.region != cell.dot.origin.region &&
            stamp > known.of(origin)) {
            const Type type = crdt::type_of(field.tag);
            return log_conflict(keys, {.key = key.name.key,
                                       .loser = {type, cell.dot},
                                       .winner = {type, {stamp, origin}},
                                       .rule = crdt::is_amount(field.tag) ? kSum
                                               : type == Type::kSiblings  ? kSiblings
                                                                          : kUnion});
        }
    }
    return {};
}

Result<bool> merge_cell(Workspace& keys, OpenKey& key, const Effect& effect) {
    const auto& [field, cell] = effect;
    if (model::hidden_kind(key.name.key) == model::Hidden::kConflicts) {
        TRY(receive_conflict(keys, effect));
        return true;
    }
    Part* const part = crdt::has_element(field.tag)
                           ? TRY(keys.part(key, crdt::value_tag(field.tag), field.element))
                           : nullptr;
    const Cell* const there = (part != nullptr ? part->cells : key.core).find(field);
    storage::KeyChange change{.name = key.name};
    if (there != nullptr && crdt::is_shared(field.tag)) {
        TRY(judge_values(keys, key, effect, *there));
    }
    if (there != nullptr && there->dot >= cell.dot) {
        // The losing cell enters the Raft log too, since a third region may get it only from there.
        if (there->dot != cell.dot) {
            change.effects = {effect};
            change.superseded = {{field, cell.dot}};
            TRY(keys.store(key, change));
        }
        return true;
    }
    if (field.tag == Tag::kHeader && !TRY(note_renewal(keys, key, cell))) {
        return false;
    }
    const Conflict::Side shown{crdt::type_at(key.core, key.header, {}), version_of(key.core, {})};
    const Type type = crdt::type_of(field.tag);
    const bool is_other_type = shown.type != Type::kNone && type != shown.type &&
                               (type == Type::kString || !has_type(key, type));
    const bool had_expired = key.header.expired(keys.branch().expired_until);
    const bool deletes = field.tag == Tag::kHeader && !key.header.cleared.covers(cell.clears);
    bool is_counted = true;
    if (part != nullptr) {
        TRY(merge_element(keys, key, *part, effect, change));
    } else {
        is_counted = TRY(merge_core(keys, key, effect, change));
    }
    if (is_other_type && has_type(key, type)) {
        TRY(log_types(keys, key, shown, {type, cell.dot}));
    }
    key.written = keys.writer().dot.hlc;
    if (version_of(key.core, {}) <= shown.dot) {  // WATCH and If-Match must notice the change.
        key.core.summary.merged = key.written;
    }
    TRY(keys.store(key, change));
    const bool is_retyped =
        shown.type != Type::kNone && shown.type != crdt::type_at(key.core, key.header, {});
    const bool is_back = had_expired && !key.header.expired(keys.branch().expired_until);
    if (deletes || is_retyped || is_back) {
        key.revealed = is_counted ? Revealed::kWholeKey : Revealed::kAfterSweep;
    }
    return is_counted;
}

}  // namespace distkv::commands
