#include "crdt/types/escrow_row.h"

#include <algorithm>
#include <limits>

#include "base/fields.h"

namespace distkv::crdt {

using base::Result;
using Limits = std::numeric_limits<std::int64_t>;

namespace {

std::int64_t share_of(const Shares& shares, const model::Origin& origin) {
    const auto found = shares.find(origin);
    return found == shares.end() ? 0 : found->second;
}

}  // namespace

void fields(auto& f, base::Like<EscrowRow> auto& row) {
    const auto each_share = [](auto& f, auto& amount) {
        f.number(amount, Limits::max());
        f.check(amount != 0, "it is zero");
    };
    f.version(1);
    f.number(row.granted, Limits::max(), "granted");
    f.number(row.spent, Limits::max(), "spent");
    f.table(row.given, base::kUnbounded, "given share", each_share);
    f.table(row.taken, base::kUnbounded, "taken share", each_share);
}

base::Bytes encode_row(const EscrowRow& row) {
    return base::to_bytes(row);
}

Result<EscrowRow> decode_row(base::ByteView bytes) {
    return base::from_bytes<EscrowRow>(bytes, "a row of a bounded counter");
}

std::int64_t narrow(Wide sum) {
    return static_cast<std::int64_t>(std::clamp<Wide>(sum, Limits::min(), Limits::max()));
}

Result<Books> Books::of(const KeyState& state) {
    Books books;
    const Header header = header_of(state);
    const auto group = state.group(Tag::kEscrow);
    for (const Effect& cell : group) {
        if (lives(cell, group, header)) {
            books.rows.emplace(cell.field.owner, TRY(decode_row(cell.cell.value)));
        }
    }
    return books;
}

EscrowRow Books::row(const model::Origin& origin) const {
    const auto found = rows.find(origin);
    return found == rows.end() ? EscrowRow{} : found->second;
}

Wide Books::value() const {
    Wide sum = 0;
    for (const auto& [origin, row] : rows) {
        sum += Wide{row.granted} - row.spent;
    }
    return sum;
}

Wide Books::income(const model::Origin& origin) const {
    const EscrowRow own = row(origin);
    Wide sum = own.granted;
    for (const auto& [other, row] : rows) {
        sum += Wide{share_of(row.given, origin)} - share_of(row.taken, origin);
    }
    for (const auto& [from, amount] : own.taken) {
        sum += amount;
    }
    return sum;
}

Wide Books::used(const model::Origin& origin) const {
    const EscrowRow own = row(origin);
    Wide sum = own.spent;
    for (const auto& [to, amount] : own.given) {
        sum += amount;
    }
    return sum;
}

}  // namespace distkv::crdt
