#include "crdt/types/sibling_values.h"

#include "base/fields.h"

namespace distkv::crdt {

using Group = KeyState::Group;

// All values have the origin of their cell, and the last one has its stamp.
void fields(auto& f, base::Like<SiblingValues> auto& values, model::Dot cell) {
    Hlc last;
    f.version(1);
    f.list(values, base::kUnbounded, "sibling", [&](auto& f, auto& sibling) {
        f(sibling.dot.hlc);
        f.check(sibling.dot.hlc > last, "it is out of order");
        f.derive(sibling.dot.origin, cell.origin);
        f.bytes(sibling.value, base::limits::kValueBytesMax);
        last = sibling.dot.hlc;
    });
    f.check(last == cell.hlc, "siblings of which none has the timestamp of the cell");
}

Bytes encode_siblings(const SiblingValues& values) {
    return base::to_bytes(values, base::fields_with(model::Dot{}));
}

Result<SiblingValues> decode_siblings(const Cell& cell) {
    return base::from_bytes<SiblingValues>(cell.value, {}, base::fields_with(cell.dot));
}

namespace {

bool is_cleared(const model::Dot& dot, Group group, const Header& header) {
    return header.cleared.covers(dot) || std::ranges::any_of(group, [&](const Effect& other) {
               return other.cell.dot.origin != dot.origin && other.cell.clears.covers(dot);
           });
}

}  // namespace

Result<SiblingValues> living_siblings(Group group, const Header& header) {
    SiblingValues living;
    for (const Effect& cell : group) {
        if (cell.cell.kind != Kind::kValue) {
            continue;
        }
        for (const SiblingValue& sibling : TRY(decode_siblings(cell.cell))) {
            if (!is_cleared(sibling.dot, group, header)) {
                living.push_back(sibling);
            }
        }
    }
    std::ranges::sort(living, {}, &SiblingValue::dot);
    return living;
}

bool hides_siblings(Group group, const Header& header) {
    return std::ranges::any_of(group, [&](const Effect& cell) {
        if (header.cleared.covers(cell.cell.dot) || cell.cell.kind != Kind::kValue) {
            return false;
        }
        const auto values = decode_siblings(cell.cell);
        return !values || std::ranges::any_of(*values, [&](const SiblingValue& sibling) {
            return header.cleared.covers(sibling.dot);
        });
    });
}

}  // namespace distkv::crdt
