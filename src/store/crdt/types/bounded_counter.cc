#include "crdt/types/bounded_counter.h"

namespace distkv::crdt {

using model::Origin;

void fields(auto& f, base::Like<EscrowRow> auto& row) {
    const auto amount = [](auto& f, auto& number) { f.number(number, kEscrowMax); };
    f.version(1);
    for (auto* const number : {&row.granted, &row.spent, &row.slice, &row.next_slice, &row.wants}) {
        amount(f, *number);
    }
    f.table(row.given, model::kRegionIdMax, "given share", amount);
    f.table(row.taken, model::kRegionIdMax, "taken share", amount);
    f(row.raised_at, row.has_new_witnesses, row.leaves);
    f.list(row.witnesses, model::kRegionIdMax, "witness");
}

namespace {

std::int64_t share_of(const EscrowRow::Shares& shares, const Origin& origin) {
    return shares.contains(origin) ? shares.at(origin) : 0;
}

bool has_heir(const Books& books, const EscrowRow& row) {
    return !row.witnesses.empty() && std::ranges::all_of(row.witnesses, [&](const Origin& one) {
        return books.is_member(one);
    });
}

bool is_for_adoption(const Origin& origin, const EscrowRow& row) {
    return !origin.is_active() && row.leaves && row.witnesses.empty();
}

bool awaits_heir(const Books& books, const Origin& origin, const EscrowRow& row) {
    return has_heir(books, row) && books.rights(origin) > row.next_slice - row.used();
}

// If this region is dropped before its peers have heard of this, the next one takes the same
// rights. So the slice does not grow until all peers have heard.
void take_all_rights(Books& books, const Origin& origin, Hlc stamp) {
    CHECK(books.rights(origin) > 0, "what an origin has taken only grows");
    EscrowRow& own = books.rows.at(books.self);
    own.taken[origin] = std::min(kEscrowMax, share_of(own.taken, origin) + books.rights(origin));
    own.raised_at = stamp;
    own.has_new_witnesses = true;
}

// Returns what this region should give to a peer. If both wait for more than they have, the lesser
// origin comes first. While no client waits, poor regions get a fair share, to sell during a cut.
std::int64_t gift_for(const Books& books, const Origin& peer) {
    const std::int64_t mine = books.rights(books.self);
    const std::int64_t theirs = books.rights(peer);
    const std::int64_t wants = books.rows.at(books.self).wants;
    if (books.rows.at(peer).leaves || books.rows.at(books.self).leaves) {
        return books.rows.at(peer).leaves ? 0 : mine;
    }
    if (const std::int64_t lacks = books.rows.at(peer).wants - theirs; lacks > 0) {
        const std::int64_t spare = mine >= wants || books.self < peer ? mine - wants : mine;
        return std::min(spare, std::max(lacks, spare / 2));
    }
    const std::int64_t fair = books.value() / (std::ssize(books.peers) + 1);
    return wants == 0 && 2 * theirs < fair ? std::min(mine - fair, fair - theirs) : 0;
}

}  // namespace

Bytes encode_row(const EscrowRow& row) {
    return base::to_bytes(row);
}

Result<EscrowRow> decode_row(ByteView bytes) {
    return base::from_bytes<EscrowRow>(bytes, "a row of a bounded counter");
}

std::int64_t EscrowRow::used() const {
    std::int64_t sum = spent;
    for (const auto& [to, amount] : given) {
        sum += amount;
    }
    return sum;
}

bool Books::is_member(const Origin& origin) const {
    return origin == self || std::ranges::binary_search(peers, origin);
}

std::int64_t Books::rights(const Origin& origin) const {
    const EscrowRow& own = rows.at(origin);
    std::int64_t sum = own.granted - own.used();
    for (const auto& [other, row] : rows) {
        sum +=
            share_of(row.given, origin) - share_of(row.taken, origin) + share_of(own.taken, other);
    }
    return sum;
}

std::int64_t Books::value() const {
    std::int64_t sum = 0;
    for (const auto& [origin, row] : rows) {
        sum += is_member(origin) || is_for_adoption(origin, row) ? rights(origin) : 0;
    }
    return sum;
}

std::int64_t Books::frozen() const {
    std::int64_t unsold = 0;
    for (const auto& [origin, row] : rows) {
        unsold += row.granted - row.spent;
    }
    return unsold - value();
}

// The slice grows at once here, without waiting for a peer. That is safe because the grant and the
// slice are in the same write: an heir that has not heard of the slice cannot take the new rights.
bool Books::grant(std::int64_t amount) {
    CHECK(amount > 0, "a negative grant would take back rights that may be spent");
    EscrowRow& own = rows[self];
    if (amount > kEscrowMax - std::max(own.granted, own.next_slice)) {
        return false;
    }
    own.granted += amount;
    own.slice += (amount + 1) / 2;
    own.next_slice += (amount + 1) / 2;
    return true;
}

// The rights go to an origin that is never a member, and has no heir.
bool Books::grant_frozen(std::int64_t amount) {
    if (!grant(amount)) {
        return false;
    }
    EscrowRow& own = rows[self];
    own.given[model::kLocalOrigin] += amount;
    own.slice += amount / 2;  // With the half that grant() has added, the slice covers the gift.
    own.next_slice += amount / 2;
    return true;
}

// No rights may be taken twice. An heir takes its part first, and nothing is adopted if a dropped
// heir may have done so unheard.
void Books::adopt(Hlc stamp, const std::function<bool(const Origin&)>& may_be_dropped) {
    if (!peers.empty() && peers.front() < self) {
        return;
    }
    const auto has_retired = [&](const Origin& origin, const EscrowRow& row) {
        return origin.is_active() && !is_member(origin) && !may_be_dropped(origin) &&
               std::ranges::none_of(row.witnesses, may_be_dropped) &&
               !awaits_heir(*this, origin, row);
    };
    rows.try_emplace(self);
    for (const auto& [origin, row] : rows) {
        if ((is_for_adoption(origin, row) || has_retired(origin, row)) && rights(origin) > 0) {
            take_all_rights(*this, origin, stamp);
        }
    }
}

// Another origin becomes the least only by a change of the members. It is fenced only once it has
// all that its peers wrote before that change, so it finds these rights taken.
Result<std::int64_t> Books::release(Hlc stamp, model::RegionId region, std::int64_t agreed) {
    if (!peers.empty() && peers.front() < self) {
        return fail(Errc::kRetry, "the region that takes frozen units does not serve");
    }
    rows.try_emplace(self);
    std::vector<Origin> lost;
    std::int64_t units = 0;
    for (const auto& [origin, row] : rows) {
        if (origin.region != region || !origin.is_active() || is_member(origin) ||
            rights(origin) <= 0) {
            continue;
        }
        if (awaits_heir(*this, origin, row)) {
            return fail(Errc::kRetry, "a region is still taking over what was not frozen");
        }
        lost.push_back(origin);
        units += rights(origin);
    }
    for (const Origin& origin : units <= agreed ? lost : std::vector<Origin>()) {
        rows.at(self).granted += MUTANT(crdt_release_makes_units) ? rights(origin) : 0;
        take_all_rights(*this, origin, stamp);
    }
    return units;
}

bool Books::spend(std::int64_t amount) {
    CHECK(amount >= 0, "a negative sale would make rights");
    EscrowRow& own = rows[self];
    if (amount > own.slice - own.used() && !MUTANT(active_sells_anothers_rights)) {
        return false;
    }
    own.spent += amount;
    return true;
}

void Books::tend(Hlc stamp, const std::map<Origin, Hlc>& delivered) {
    EscrowRow& own = rows[self];
    if (!std::ranges::equal(own.witnesses, peers)) {
        // An heir that knows an earlier list would not miss the new witnesses.
        own.has_new_witnesses =
            own.has_new_witnesses ||
            (!own.witnesses.empty() && !std::ranges::includes(own.witnesses, peers));
        own.witnesses.assign(peers.begin(), peers.end());
        own.raised_at = stamp;
    }
    const auto heard = std::ranges::count_if(peers, [&](const Origin& peer) {
        return delivered.contains(peer) && delivered.at(peer) >= own.raised_at;
    });
    if (heard == std::ssize(peers) || (heard > 0 && !own.has_new_witnesses)) {
        own.slice = own.next_slice;
        own.raised_at = {};
        own.has_new_witnesses = false;
    }
    std::int64_t needed = own.wants;
    for (const Origin& peer : peers) {  // A peer without a row has named no heir yet.
        const std::int64_t gift = rows.contains(peer) ? gift_for(*this, peer) : 0;
        if (gift > own.slice - own.used()) {
            needed = std::max(needed, gift);
        } else if (gift > 0) {
            own.given[peer] += gift;
        }
    }
    const std::int64_t held = rights(self);
    const std::int64_t wanted =
        std::min(kEscrowMax, own.used() + std::min(held, std::max(needed, (held + 1) / 2)));
    if (own.raised_at == Hlc{} && wanted > own.slice) {
        own.next_slice = wanted;
        own.raised_at = stamp;
    }
}

void Books::inherit() {
    EscrowRow& own = rows[self];
    for (const auto& [origin, row] : rows) {
        if (is_member(origin) || !has_heir(*this, row) || row.witnesses.front() != self) {
            continue;
        }
        const std::int64_t frozen = MUTANT(crdt_reclaims_slice) ? 0 : row.next_slice - row.used();
        if (const std::int64_t beyond = rights(origin) - frozen; beyond > 0) {
            own.taken[origin] = std::min(kEscrowMax, share_of(own.taken, origin) + beyond);
        }
    }
}

}  // namespace distkv::crdt
