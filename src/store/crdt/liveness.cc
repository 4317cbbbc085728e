#include "crdt/liveness.h"

#include <limits>

namespace distkv::crdt {

using Group = KeyState::Group;

bool is_covered(const Effect& cell, Group group, const Header& header) {
    // A strict removal goes on hiding concurrent members: to delete a key never makes one show.
    // A collected cell looks like a removal until it is trimmed, so it clears itself.
    const bool outlives = cell.field.tag == Tag::kStrictMember && cell.cell.kind == Kind::kGone;
    if ((outlives ? cell.cell.clears : header.cleared).covers(cell.cell.dot)) {
        return true;
    }
    return group.size() > 1 && std::ranges::any_of(group, [&](const Effect& other) {
               return &other != &cell && other.cell.clears.covers(cell.cell.dot);
           });
}

bool lives(const Effect& cell, Group group, const Header& header) {
    return cell.cell.kind == Kind::kValue && !is_covered(cell, group, header);
}

const Effect* winner(Group group, const Header& header) {
    const Effect* best = nullptr;
    for (const Effect& cell : group) {
        if (lives(cell, group, header) && (best == nullptr || best->cell.dot < cell.cell.dot)) {
            best = &cell;
        }
    }
    return best;
}

std::optional<Amount> unabsorbed(const Effect& cell, Group amounts, const Header& header) {
    if (cell.cell.kind != Kind::kAmount || header.cleared.covers(cell.cell.dot)) {
        return std::nullopt;
    }
    Absorbed newest;
    for (const Effect& other : amounts) {
        const auto found = other.cell.absorbed.find(cell.field.owner);
        if (found != other.cell.absorbed.end() && newest.at < found->second.at) {
            newest = found->second;
        }
    }
    if (cell.cell.dot.hlc <= newest.at) {
        return std::nullopt;
    }
    if (newest.at < cell.cell.began) {
        return cell.cell.amount;  // What was absorbed was collected since.
    }
    // Owners refuse to let their own sum overflow, so the difference of two of its values may; as
    // unsigned words it wraps to the same bits in every build.
    const std::uint64_t whole = static_cast<std::uint64_t>(cell.cell.amount.whole) -
                                static_cast<std::uint64_t>(newest.amount.whole);
    return Amount{static_cast<std::int64_t>(whole), cell.cell.amount.real - newest.amount.real};
}

Sum sum_of(Group amounts, const Header& header, std::int64_t base) {
    Sum sum;
    __extension__ __int128 whole = base;
    for (const Effect& cell : amounts) {
        if (const auto left = unabsorbed(cell, amounts, header)) {
            sum.any = true;
            whole += left->whole;
            sum.amount.real += left->real;
        }
    }
    using Int64 = std::numeric_limits<std::int64_t>;
    sum.amount.whole = whole > Int64::max()   ? Int64::max()
                       : whole < Int64::min() ? Int64::min()
                                              : static_cast<std::int64_t>(whole);
    return sum;
}

bool shows(Group group, const Header& header) {
    if (group.empty()) {
        return false;
    }
    if (is_amount(group.front().field.tag)) {
        return sum_of(group, header).any;
    }
    bool value = false;
    bool removed = false;
    for (const Effect& cell : group) {
        if (!is_covered(cell, group, header)) {
            value = value || cell.cell.kind == Kind::kValue;
            removed = removed || cell.cell.kind == Kind::kGone;
        }
    }
    return value && !(removed && group.front().field.tag == Tag::kStrictMember);
}

bool shows(const KeyState& state, Tag tag, ByteView element, const Header& header) {
    if (shows(state.group(value_tag(tag), element), header)) {
        return true;
    }
    const auto amounts = amount_tag(value_tag(tag));
    return amounts && shows(state.group(*amounts, element), header);
}

bool string_shows(const KeyState& state, const Header& header) {
    return winner(state.group(Tag::kRegister), header) != nullptr ||
           shows(state.group(Tag::kCount), header);
}

bool has_debris(const KeyState& state) {
    return shows(state.group(Tag::kDebris), kNoHeader);
}

bool has_renewal(const KeyState& state) {
    return shows(state.group(Tag::kRenewal), kNoHeader);
}

Type type_at(const KeyState& state, Hlc now) {
    return type_at(state, header_of(state), now);
}

Type type_at(const KeyState& state, const Header& header, Hlc now) {
    if (header.expired(now)) {
        return Type::kNone;
    }
    for (std::size_t type = state.summary.nothing_lives() ? 0 : kTypes; type-- > 0;) {
        if (state.summary.live[type] > 0) {
            return static_cast<Type>(type);
        }
    }
    return string_shows(state, header) ? Type::kString : Type::kNone;
}

std::uint64_t value_bytes(const KeyState& state, const Header& header) {
    if (!state.summary.nothing_lives()) {
        std::uint64_t bytes = state.summary.bytes;
        const Group siblings =
            state.summary.of(Type::kSiblings) > 0 ? state.group(Tag::kSiblings) : Group();
        for (const Effect& each : siblings) {
            bytes += lives(each, siblings, header) ? each.cell.value.size() : 0;
        }
        return bytes;
    }
    if (const Effect* const set = winner(state.group(Tag::kRegister), header)) {
        return set->cell.value.size();
    }
    return sizeof(std::int64_t);
}

Hlc last_written(const KeyState& state) {
    Hlc last = state.summary.written.newest();
    for (const Effect& each : state.all()) {
        last = std::max(last, each.cell.dot.hlc);
    }
    return last;
}

Summary summarize(const KeyState& state) {
    CHECK(state.whole);
    Summary summary;
    const Header& header = header_of(state);
    for (Group left = state.all(); !left.empty();) {
        const Group group = first_group(left);
        left = left.subspan(group.size());
        const auto& [tag, element, owner] = group.front().field;
        if (type_of(tag) == Type::kNone || type_of(tag) == Type::kString) {
            summary.uncounted = summary.uncounted || tag != Tag::kRegister;
            continue;
        }
        for (const Effect& cell : group) {
            summary.written.raise(cell.cell.dot);
        }
        // An element with both amounts and a set value counts once.
        const bool counted_already =
            is_amount(tag) && shows(state.group(value_tag(tag), element), header);
        if (!counted_already && shows(group, header)) {
            ++summary.live[static_cast<std::size_t>(type_of(tag))];
        }
        if (const Effect* const set = winner(group, header);
            set != nullptr && set->cell.expires_ms != 0) {
            auto& [count, first_ms, last_ms] = summary.expiring;
            first_ms = std::min(count++ == 0 ? UINT64_MAX : first_ms, set->cell.expires_ms);
            last_ms = std::max(last_ms, set->cell.expires_ms);
        }
    }
    return summary;
}

}  // namespace distkv::crdt
