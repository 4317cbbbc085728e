#include "commands/active/counters.h"

#include "commands/copies/pieces.h"
#include "commands/families.h"
#include "crdt/types/bounded_counter.h"
#include "model/hidden.h"

namespace distkv::commands {

using crdt::Books;
using namespace flag;

namespace {

constexpr Duration kDemandLasts = std::chrono::seconds(2);  // Coordinators retry sooner.

Result<OpenKey*> open_counter(Invocation& call) {
    return call.keys.open(model::hidden_key(model::Hidden::kCounter, call.words[2]));
}

Result<Books> books_of(Workspace& keys, const OpenKey& key) {
    Books books = keys.rules().has_peers ? Books{keys.branch().origin, keys.branch().peers}
                                         : Books{keys.writer().dot.origin, {}};
    books.rows[books.self] = {};
    for (const auto& [field, cell] : key.core.group(crdt::Tag::kEscrow)) {
        books.rows[field.owner] = TRY(crdt::decode_row(cell.value));
    }
    return books;
}

// Refuses while the leader writes under a stand-in origin. The region may then run on an old copy
// of its disk, and would sell again the units whose sale it has forgotten.
Result<void> write_books(Workspace& keys, OpenKey& key, const Books& books) {
    const model::Dot dot = keys.writer().dot;
    if (dot.origin != books.self) {
        return fail(
            Errc::kRetry,
            "this region changes no counter until it has heard all others since its restart");
    }
    return keys.merge(key, {{{crdt::Tag::kEscrow, {}, dot.origin},
                             {.dot = dot,
                              .kind = crdt::Kind::kValue,
                              .value = encode_row(books.rows.at(books.self))}}});
}

Result<std::int64_t> units_of_counter(ByteView word) {
    const std::int64_t units = TRY(integer_in(word));
    return units > 0 ? Result<std::int64_t>(units) : refuse("ERR the amount must be above 0");
}

Result<void> bcounter_incrby(Invocation& call) {
    OpenKey& key = *TRY(open_counter(call));
    Books books = TRY(books_of(call.keys, key));
    if (!books.grant(TRY(units_of_counter(call.words[3])))) {
        return refuse("ERR at most {} units can pass through a region's counter", crdt::kEscrowMax);
    }
    books.tend(call.keys.writer().dot.hlc, {});  // The first write must name the heir.
    call.out.integer(books.value());
    return write_books(call.keys, key, books);
}

// If the rights are elsewhere, the leader asks for them while the coordinator retries.
Result<void> bcounter_decrby(Invocation& call) {
    const std::int64_t units = TRY(units_of_counter(call.words[3]));
    if (call.keys.branch().escrow == nullptr) {
        return refuse("ERR a read-only request tried to write");
    }
    OpenKey& key = *TRY(open_counter(call));
    Books books = TRY(books_of(call.keys, key));
    if (units > books.value()) {
        return refuse("SOLDOUT {} wanted, {} left", units, books.value());
    }
    if (!books.spend(units)) {
        const crdt::EscrowRow& own = books.rows.at(books.self);
        // The demand includes what earlier commands of this request have spent, because they are
        // undone with it and will need those rights again.
        OpenKey stored{.name = key.name};
        TRY(call.keys.source().core(stored.name, stored.core));
        const std::int64_t earlier =
            own.spent - TRY(books_of(call.keys, stored)).rows.at(books.self).spent;
        EscrowState::Demand& demand = call.keys.branch().escrow->open[key.name.key];
        if (earlier + units >= demand.rights) {
            demand = {earlier + units, call.keys.writer().dot.hlc.ahead_by(kDemandLasts)};
        }
        return fail(Errc::kRetry,
                    "{} are left, but this region may sell only {} until it hears from another",
                    books.value(), own.slice - own.used());
    }
    call.out.integer(books.value());
    return write_books(call.keys, key, books);
}

Result<void> bcounter_get(Invocation& call) {
    call.out.integer(TRY(books_of(call.keys, *TRY(open_counter(call)))).value());
    return {};
}

Result<void> bcounter_rights(Invocation& call) {
    const Books books = TRY(books_of(call.keys, *TRY(open_counter(call))));
    const crdt::EscrowRow& own = books.rows.at(books.self);
    std::int64_t sold = 0;
    for (const auto& [origin, row] : books.rows) {
        sold += row.spent;
    }
    say_map(call.out, "value", books.value(), "here", books.rights(books.self), "alone",
            own.slice - own.used(), "sold", sold, "frozen", books.frozen());
    return {};
}

// The words are those of release_frozen().
Result<void> release_frozen_units(Invocation& call) {
    const EscrowState* const escrow = call.keys.branch().escrow;
    if (escrow == nullptr || !escrow->is_fenced) {
        return fail(Errc::kRetry, "not all remaining regions have confirmed the drop");
    }
    const model::RegionId region{static_cast<std::uint64_t>(TRY(integer_in(call.words[1])))};
    const std::int64_t agreed = TRY(integer_in(call.words[3]));
    const Hlc stamp = call.keys.writer().dot.hlc;
    OpenKey& key = *TRY(open_counter(call));
    Books books = TRY(books_of(call.keys, key));
    const std::int64_t units = TRY(books.release(stamp, region, agreed));
    call.out.bulk(std::to_string(units));
    if (units == 0 || units > agreed) {
        return {};
    }
    books.tend(stamp, {});
    return write_books(call.keys, key, books);
}

constexpr unsigned kOnCounter = kHidden | kActiveOnly;
constexpr ByteView kReleaseRow = "releasefrozen";
constexpr unsigned kReleases = kWrite | kOnCounter | kNoScript | kInternal;

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kCounterCommands = {
    {"bcounter", -2, 0, kNoKeys, "active", "-",
     "A container for commands on counters that never go below zero.", Container{}},
    {"bcounter|decrby", 4, kWrite | kOnCounter, kKeyOfSubcommand, "active", "-",
     "Sells units of an escrow counter; returns how many are left.", bcounter_decrby},
    {"bcounter|get", 3, kReadonly | kOnCounter, kKeyOfSubcommand, "active", "-",
     "Returns how many units an escrow counter has left.", bcounter_get},
    {"bcounter|incrby", 4, kWrite | kDenyOom | kOnCounter, kKeyOfSubcommand, "active", "-",
     "Adds units to an escrow counter; returns how many it has.", bcounter_incrby},
    {"bcounter|rights", 3, kReadonly | kOnCounter, kKeyOfSubcommand, "active", "-",
     "Tells how many units this region holds, and may sell alone.", bcounter_rights},
    {kReleaseRow, 4, kReleases, kKeyOfSubcommand, "active", "-",
     "Releases the frozen units of a dropped region.", release_frozen_units},
};
// clang-format on

Result<void> tend_counter(Workspace& keys, OpenKey& key) {
    if (keys.branch().escrow == nullptr) {
        return {};
    }
    EscrowState& escrow = *keys.branch().escrow;
    const Hlc stamp = keys.next_writer().dot.hlc;
    EscrowState::Demand& demand = escrow.open[key.name.key];
    demand.rights = stamp < demand.until ? demand.rights : 0;
    Books books = TRY(books_of(keys, key));
    crdt::EscrowRow& own = books.rows.at(books.self);
    const crdt::EscrowRow before = own;
    own.wants =
        std::clamp<std::int64_t>(std::min(demand.rights, books.value()), 0, crdt::kEscrowMax);
    own.leaves = escrow.leaves;
    if (escrow.is_fenced) {
        books.inherit();
        books.adopt(stamp, keys.branch().may_be_dropped);
    }
    books.tend(stamp, escrow.delivered);
    if (own != before && !key.is_gone()) {
        return write_books(keys, key, books);
    }
    if (key.is_gone() || (escrow.is_fenced && demand.rights == 0 && own.raised_at == Hlc{})) {
        escrow.open.erase(key.name.key);
    }
    return {};
}

model::Op release_frozen(ByteView name, model::RegionId region, std::int64_t agreed) {
    const Bytes id = std::to_string(region.value);
    const Bytes units = std::to_string(agreed);
    const ByteView words[] = {kReleaseRow, id, name, units};
    return call_of(words, kReleases, kKeyOfSubcommand, wire::RespVersion::k2);
}

bool releases_frozen(const model::Op& op) {
    const auto* const call = std::get_if<model::Call>(&op.action);
    return call != nullptr && !call->words.empty() && call->words.front() == kReleaseRow;
}

Result<std::int64_t> frozen_units_in(const model::OpReply& reply) {
    return integer_in(TRY(bulk_in(reply)));
}

Result<void> copy_counter(Workspace& keys, const OpenKey& key, model::Change& into) {
    const Books books = TRY(books_of(keys, key));
    std::int64_t frozen = books.frozen();
    if (keys.rules().has_peers) {
        into.value = std::to_string(books.value());
    } else {
        frozen += books.value();
        for (const auto& [origin, row] : books.rows) {
            if (const std::int64_t rights = books.rights(origin); rights > 0) {
                into.elements.push_back(
                    {base::to_bytes(origin, base::ByType{}), std::to_string(rights)});
                frozen -= rights;
            }
        }
    }
    if (frozen > 0) {
        into.elements.push_back({Bytes(kFrozenUnits), std::to_string(frozen)});
    }
    return {};
}

Result<void> fill_counter(Workspace& keys, OpenKey& key, const model::Change& from) {
    Books books = TRY(books_of(keys, key));
    std::int64_t sellable = -books.value();
    std::int64_t frozen = -books.frozen();
    const auto too_many = [] {
        return refuse("ERR a restored counter has 0 to {} units", crdt::kEscrowMax);
    };
    const auto add = [&](std::int64_t& sum, const model::MaybeBytes& text) -> Result<void> {
        const std::int64_t units = TRY(integer_in(text.value_or("0")));
        if (units < 0 || units > crdt::kEscrowMax - sum) {
            return too_many();
        }
        sum += units;
        return {};
    };
    TRY(add(sellable, from.value));
    for (const model::Change::Element& part : from.elements) {
        TRY(add(part.name == kFrozenUnits ? frozen : sellable, part.value));
    }
    if (sellable <= 0 && frozen <= 0) {
        return {};
    }
    if ((sellable > 0 && !books.grant(sellable)) || (frozen > 0 && !books.grant_frozen(frozen))) {
        return too_many();
    }
    // An active region adopts these rights later.
    books.rows.at(books.self).leaves = !keys.rules().has_peers;
    books.tend(keys.writer().dot.hlc, {});
    return write_books(keys, key, books);
}

}  // namespace distkv::commands
