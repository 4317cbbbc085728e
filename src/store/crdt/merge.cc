#include "crdt/merge.h"

#include "crdt/position.h"
#include "crdt/types/bounded_counter.h"
#include "crdt/types/hyperloglog.h"
#include "crdt/types/siblings.h"

namespace distkv::crdt {

using Group = KeyState::Group;

namespace {

// Checks the parts of a cell whose format depends on its type.
Result<void> check_contents(const Field& field, const Cell& cell) {
    if (field.tag == Tag::kListItem) {
        TRY(decode_position(field.element));
    }
    if (field.tag == Tag::kHeader && !cell.value.empty()) {
        TRY(decode_setting(cell.value));
    }
    if (cell.kind != Kind::kValue) {
        return {};
    }
    switch (field.tag) {
        case Tag::kSiblings:
            TRY(decode_siblings(cell));
            return {};
        case Tag::kEscrow:
            TRY(decode_row(cell.value));
            return {};
        case Tag::kSketch:
            TRY(Sketch::decode(cell.value));
            return {};
        default:
            return {};
    }
}

}  // namespace

Result<void> check_cell(const Field& field, const Cell& cell) {
    const auto bad = [&](std::string_view what) {
        return fail(Errc::kCorrupt, "a cell under tag {}: {}", static_cast<int>(field.tag), what);
    };
    if (!is_known(field.tag) || field.tag == Tag::kSummary) {
        return bad("no cell has that tag");
    }
    if (!field.element.empty() && !has_element(field.tag)) {
        return bad("it has no elements");
    }
    if (field.owner != (is_shared(field.tag) ? model::Origin{} : cell.dot.origin)) {
        return bad("not written by its owner");
    }
    if (cell.dot.hlc == Hlc{}) {
        return bad("without a timestamp");
    }
    if (is_amount(field.tag) != (cell.kind == Kind::kAmount)) {
        return bad("of the wrong kind");
    }
    if (cell.expires_ms != 0 && (field.tag != Tag::kMapField || cell.kind != Kind::kValue)) {
        return bad("only a hash's field has a lifetime");
    }
    return check_contents(field, cell);
}

namespace {

bool clears_more(const KeyState& state, const Effect& header) {
    return !header.cell.clears.empty() && !header_of(state).cleared.covers(header.cell.clears);
}

}  // namespace

bool needs_whole_key(const KeyState& state, const Effect& effect) {
    return effect.field.tag == Tag::kHeader && !state.summary.nothing_lives() &&
           clears_more(state, effect) && !effect.cell.clears.covers(state.summary.written);
}

namespace {

// The cell with the greater dot stays, and keeps what the other knew of third cells. Its writer
// knew that too, but omits cells that it has collected, and a reader may still hold those.
void keep_knowledge(Cell& stays, const Cell& goes) {
    CHECK(goes.dot < stays.dot || MUTANT(crdt_last_arrival_wins), "regions would diverge");
    stays.clears.join(goes.clears);
    join(stays.absorbed, goes.absorbed);
}

// Returns whether the cell of that field has changed.
bool put_if_newer(KeyState& state, const Effect& effect) {
    Cell* const before = state.edit(effect.field);
    if (before == nullptr) {
        state.put(effect);
        return true;
    }
    if (before->dot == effect.cell.dot) {
        return false;
    }
    if (before->dot < effect.cell.dot || MUTANT(crdt_last_arrival_wins)) {
        if (before->absorbed.empty() && effect.cell.clears.covers(before->clears)) {
            *before = effect.cell;  // In place: the memory of its value and maps is used again.
        } else {
            const Cell gone = std::exchange(*before, effect.cell);
            keep_knowledge(*before, gone);
        }
        return true;
    }
    const bool more = !before->clears.covers(effect.cell.clears) || !effect.cell.absorbed.empty();
    keep_knowledge(*before, effect.cell);
    return more;
}

bool merge_header(KeyState& state, const Effect& effect) {
    const bool count = needs_whole_key(state, effect);
    CHECK(!count || state.whole, "to count anew takes every cell of the key");
    const bool clears = clears_more(state, effect);
    const bool changed = put_if_newer(state, effect);
    state.summary.uncounted = true;
    if (changed && count) {
        const Summary counted = summarize(state);
        state.summary.live = counted.live;
        state.summary.expiring = counted.expiring;
    } else if (changed && clears) {
        state.summary.forget_elements();
    }
    return changed;
}

}  // namespace

bool merge(KeyState& state, const Effect& effect) {
    const auto& [tag, element, owner] = effect.field;
    if (tag == Tag::kHeader) {
        return merge_header(state, effect);
    }
    if (type_of(tag) == Type::kString) {  // The summary does not count strings.
        const bool changed = put_if_newer(state, effect);
        state.summary.uncounted = state.summary.uncounted || (changed && tag == Tag::kCount);
        return changed;
    }
    const Header header = header_of(state);
    const bool shown = shows(state, tag, element, header);
    if (!put_if_newer(state, effect)) {
        return false;
    }
    state.summary.written.raise(effect.cell.dot);
    auto& live = state.summary.live[static_cast<std::size_t>(type_of(tag))];
    live += (shows(state, tag, element, header) ? 1 : 0) - (shown ? 1 : 0);
    return true;
}

namespace {

bool same_siblings(Group one, Group other, const Header& header) {
    const auto first = living_siblings(one, header);
    const auto second = living_siblings(other, header);
    return first && second && *first == *second;
}

// Whether the remaining cells mean the same once those in `going` are deleted.
bool same_without(Group group, const std::vector<Field>& going, const Header& header) {
    std::vector<Effect> rest;
    for (const Effect& cell : group) {
        if (std::ranges::find(going, cell.field) == going.end()) {
            rest.push_back(cell);
        }
    }
    std::size_t at = 0;
    for (const Effect& cell : group) {
        if (at < rest.size() && rest[at].field == cell.field) {
            if (is_covered(cell, group, header) != is_covered(rest[at], rest, header) ||
                unabsorbed(cell, group, header) != unabsorbed(rest[at], rest, header)) {
                return false;
            }
            ++at;
        }
    }
    // A cell that stays may hold values that a deleted one hides.
    if (group.front().field.tag == Tag::kSiblings && !same_siblings(group, rest, header) &&
        !MUTANT(crdt_forgets_hidden_siblings)) {
        return false;
    }
    return shows(group, header) == shows(rest, header);
}

}  // namespace

std::vector<Field> garbage(Group group, const Header& header, const model::VersionVector& settled) {
    const auto is_settled = [&](const Effect& cell) {
        return settled.covers(cell.cell.dot) && settled.covers(cell.cell.clears);
    };
    std::vector<Field> going;
    // Amounts record what they have absorbed of each other, and a strict removal hides additions
    // that it did not see. Dropping one such cell alone could make another show again. So they go
    // only together, when the element does not show. Otherwise only covered cells and ordinary
    // removals go.
    const bool all = !shows(group, header) && std::ranges::all_of(group, is_settled);
    for (const Effect& cell : group) {
        const bool strict = cell.field.tag == Tag::kStrictMember;
        const bool gone = cell.cell.kind == Kind::kGone && !strict;
        const bool dead = !is_amount(cell.field.tag) && (gone || is_covered(cell, group, header));
        const bool hasty = gone && MUTANT(crdt_drops_removal_early);
        if (all || hasty || (dead && is_settled(cell))) {
            going.push_back(cell.field);
        }
    }
    return going.empty() || MUTANT(crdt_drops_removal_early) || same_without(group, going, header)
               ? going
               : std::vector<Field>{};
}

std::vector<Field> header_garbage(const KeyState& state, const model::VersionVector& settled) {
    std::vector<Field> fields;
    if (state.group(Tag::kHeader).empty()) {
        return fields;
    }
    const Header& header = header_of(state);
    if (header.newest_setting != model::Dot{} ||
        hides_siblings(state.group(Tag::kSiblings), header)) {
        return fields;
    }
    // An inherited deadline stays until each write still to come knows that the key is empty. Such
    // a write begins a new life. An earlier one would expire only where the header is still there.
    const auto is_settled = [&settled](const Effect& each) {
        return is_derived(each.field.tag) || settled.covers(each.cell.dot);
    };
    if (header.expires_ms &&
        (type_at(state, header, {}) != Type::kNone || !settled.covers(state.summary.written) ||
         !std::ranges::all_of(state.all(), is_settled))) {
        return fields;
    }
    for (const Effect& cell : state.group(Tag::kHeader)) {
        if (!settled.covers(cell.cell.dot) || !settled.covers(cell.cell.clears)) {
            return {};  // They go together: one may replace the setting of another.
        }
        fields.push_back(cell.field);
    }
    return fields;
}

namespace {

// A cell may hold dead values, and replicas drop those at different times.
bool digest_siblings(Group group, const Header& header, base::Encoder& out) {
    const auto values = living_siblings(group, header);
    CHECK(values.has_value(), "cells are checked when they come in");
    for (const SiblingValue& each : *values) {
        out.fixed(static_cast<std::uint8_t>(Tag::kSiblings));
        each.dot.encode(out);
        out.bytes(each.value);
    }
    return !values->empty();
}

bool digest_cell(const Effect& cell, Group group, const Header& header, base::Encoder& out) {
    const auto amount = unabsorbed(cell, group, header);
    if (cell.field.tag == Tag::kHeader || cell.field.tag == Tag::kDebris ||
        cell.field.tag == Tag::kRenewal || (!amount && !lives(cell, group, header))) {
        return false;
    }
    out.fixed(static_cast<std::uint8_t>(cell.field.tag));
    out.bytes(cell.field.element);
    cell.cell.dot.encode(out);
    if (amount) {
        out.signed_varint(amount->whole);
        out.fixed(std::bit_cast<std::uint64_t>(amount->real));
    } else {
        out.bytes(cell.cell.value);
    }
    if (cell.cell.expires_ms != 0) {
        out.varint(cell.cell.expires_ms);
    }
    return true;
}

}  // namespace

bool digest(Group group, const Header& header, base::Encoder& out) {
    CHECK(!group.empty());
    const Tag tag = group.front().field.tag;
    if (tag == Tag::kStrictMember && !shows(group, header)) {
        return false;  // Hidden by a removal that will be collected together with them.
    }
    if (tag == Tag::kSiblings) {
        return digest_siblings(group, header, out);
    }
    bool anything = false;
    for (const Effect& cell : group) {
        anything |= digest_cell(cell, group, header, out);
    }
    return anything;
}

bool digest(const KeyState& state, base::Encoder& out) {
    bool anything = false;
    const Header header = header_of(state);
    out.fixed(static_cast<std::uint8_t>(header.expires_ms ? 1 : 0));
    out.fixed(header.expires_ms.value_or(0));
    for (Group left = state.all(); !left.empty();) {
        const Group group = first_group(left);
        left = left.subspan(group.size());
        anything |= digest(group, header, out);
    }
    return anything;
}

}  // namespace distkv::crdt
