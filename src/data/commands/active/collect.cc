// Drops the dead cells of active keys.

#include "commands/active/merge.h"
#include "commands/evaluate.h"
#include "crdt/liveness.h"
#include "crdt/merge.h"

namespace distkv::commands {

using crdt::KeyState;
using crdt::Tag;
using model::VersionVector;

namespace {

// A dead row stays in the store until it is trimmed, and the cell that hides it may be collected
// first. So the row is overwritten with an empty cell.
void drop_cell(KeyState& cells, const crdt::Field& field, storage::KeyChange& change) {
    const model::Dot dot = cells.find(field)->dot;
    change.superseded.push_back({field, dot});
    change.effects.push_back(crdt::empty_cell(field, dot));
    cells.erase(field);
}

// Whether a group of cells may contain a dead one. Of several values, one may hide another; several
// amounts die only all together.
bool has_litter(const KeyState& cells) {
    for (KeyState::Group rest = cells.all(); !rest.empty();) {
        const KeyState::Group group = crdt::first_group(rest);
        rest = rest.subspan(group.size());
        const Tag tag = group.front().field.tag;
        if (tag == Tag::kHeader || tag == Tag::kDebris || tag == Tag::kSiblings ||
            (group.size() > 1 && !crdt::is_amount(tag)) || !crdt::shows(group, {})) {
            return true;
        }
    }
    return false;
}

}  // namespace

bool may_have_garbage(const OpenKey& key) {
    return key.core.summary.merged != Hlc{} || has_litter(key.core) ||
           std::ranges::any_of(key.parts, [](const auto& each) {
               return each.second.changed && each.first.tag != Tag::kIndex &&
                      has_litter(each.second.cells);
           });
}

Result<void> collect(Workspace& keys, OpenKey& key, const crdt::Field& group,
                     const VersionVector& settled) {
    if (crdt::has_debris(key.core) || crdt::has_renewal(key.core)) {
        return {};  // The hidden cells are still needed, by a sweep or to undo an expiry.
    }
    Part* const part = crdt::has_element(group.tag)
                           ? TRY(keys.part(key, crdt::value_tag(group.tag), group.element))
                           : nullptr;
    KeyState& cells = part != nullptr ? part->cells : key.core;
    if (cells.group(group.tag, group.element).empty()) {
        return {};
    }
    storage::KeyChange change{.name = key.name};
    for (const crdt::Field& field :
         crdt::garbage(cells.group(group.tag, group.element), key.header, settled)) {
        drop_cell(cells, field, change);
    }
    if (change.effects.empty()) {
        return {};
    }
    if (part != nullptr) {
        part->changed = true;
    }
    return keys.store(key, change);
}

KeyState bare_core(KeyState core, Remains remains, const VersionVector& settled) {
    if (crdt::has_debris(core) || crdt::has_renewal(core)) {
        return core;
    }
    if (!remains.has_covered) {
        for (const crdt::Field& field : crdt::header_garbage(core, settled)) {
            core.erase(field);
        }
    }
    crdt::Summary& summary = core.summary;
    if (!remains.has_elements && summary.nothing_lives() && settled.covers(summary.written)) {
        summary.written = {};
        summary.has_strays = false;
    }
    summary.uncounted = !core.group(Tag::kHeader).empty() || !core.group(Tag::kCount).empty();
    if (version_of(core, {}).origin != model::kLocalOrigin) {
        summary.merged = {};
    }
    return core;
}

Result<void> collect(Workspace& keys, OpenKey& key, Remains remains, const VersionVector& settled) {
    if (const crdt::Cell* const note = key.core.find(Tag::kRenewal, {}, {});
        note != nullptr && note->dot == remains.restored) {
        storage::KeyChange change{.name = key.name};
        drop_cell(key.core, {.tag = Tag::kRenewal}, change);
        --keys.branch().renewals_added;
        return keys.store(key, change);
    }
    // The buffer pool may still have a dead amount that a primary keyspace has left to be trimmed.
    TRY(collect(keys, key, crdt::Field{.tag = Tag::kCount}, settled));
    // Headers that mark lives are kept while this region has not heard of feature level 2. Without
    // such a header its writes would not replace the end of a life, and in the regions that still
    // have the header a new key would inherit the old deadline.
    const auto marks = [](const crdt::OwnedSetting& one) { return one.setting.marks_lives; };
    if (!keys.branch().marks_lives && std::ranges::any_of(crdt::settings_of(key.core), marks)) {
        return {};
    }
    const KeyState bare = bare_core(key.core, remains, settled);
    storage::KeyChange change{.name = key.name};
    // Headers sort first, and are dropped all or none.
    while (key.core.all().size() > bare.all().size()) {
        drop_cell(key.core, crdt::Field(key.core.all().front().field), change);
    }
    if (std::exchange(key.core.summary, bare.summary) == bare.summary && change.effects.empty()) {
        return {};
    }
    return keys.store(key, change);
}

}  // namespace distkv::commands
