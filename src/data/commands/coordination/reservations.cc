// RESERVE and RESERVATION. Even a refusal may write, to free expired units or to record the failed
// attempt. Returning it as an error would undo those writes, so it is written as the reply. Only
// errors that precede any write are returned.
#include "commands/collections/ordered.h"
#include "commands/coordination/stock.h"
#include "commands/families.h"
#include "model/request.h"

namespace distkv::commands {

using namespace flag;

namespace {

constexpr std::uint64_t kHoldSeconds = 300;
constexpr std::uint64_t kHoldSecondsMax = std::uint64_t{30} * 24 * 3600;
constexpr std::size_t kReservationIdBytesMax = 256;
constexpr std::uint64_t kFailuresShown = 100;

ByteView name_of(Reservation::State state) {
    constexpr ByteView kStates[] = {"held", "committed", "cancelled", "expired"};
    return kStates[std::to_underlying(state)];
}

Result<std::uint64_t> from_one_to(std::uint64_t most, ByteView word, ByteView what) {
    const std::int64_t number = integer_in(word).value_or(0);
    if (number < 1 || std::cmp_greater(number, most)) {
        return refuse("ERR {} must be an integer from 1 to {}, not {}", what, most,
                      in_quotes(word));
    }
    return static_cast<std::uint64_t>(number);
}

// Reads the words from `at` on: none, or the option and its number.
Result<std::uint64_t> last_option(const Invocation& call, std::size_t at, ByteView option,
                                  std::uint64_t usual, std::uint64_t most) {
    if (call.words.size() == at) {
        return usual;
    }
    if (call.words.size() != at + 2 || !says(call.words[at], option)) {
        return refuse("ERR syntax error; the only option is {} with a number", option);
    }
    return from_one_to(most, call.words[at + 1], option);
}

Result<Stock> existing_stock(Invocation& call, ByteView name) {
    Stock stock = TRY(Stock::open(call.keys, name));
    if (!stock.exists()) {
        return refuse("NOTFOUND there is no stock {}; RESERVATION STOCK makes one",
                      in_quotes(name));
    }
    return stock;
}

std::string refusal_of_ended(ByteView id, const Reservation& ended) {
    return ended.state == Reservation::State::kExpired
               ? fmt::format("EXPIRED the reservation {} has expired; reserve with a new id",
                             in_quotes(id))
               : fmt::format("CONFLICT the reservation {} is {}", in_quotes(id),
                             name_of(ended.state));
}

Result<void> reservation_stock(Invocation& call) {
    const std::int64_t units = TRY(integer_in(call.words[3]));
    Stock stock = TRY(Stock::open(call.keys, call.words[2]));
    const Stock::Totals& totals = stock.totals();
    if (units < 0 && magnitude_of(units) > totals.free) {
        return refuse("CONFLICT only free units can be taken away, and there are {}", totals.free);
    }
    if (std::cmp_greater(units, kUnitsMax - totals.total)) {
        return refuse("ERR a stock has at most {} units", kUnitsMax);
    }
    stock.add(units);
    call.out.integer(static_cast<std::int64_t>(totals.free));
    return stock.save();
}

Result<void> reserve(Invocation& call) {
    const ByteView id = call.words[2];
    if (id.empty() || id.size() > kReservationIdBytesMax) {
        return refuse("ERR the id of a reservation has 1 to {} bytes", kReservationIdBytesMax);
    }
    const std::uint64_t units = TRY(from_one_to(kUnitsMax, call.words[3], "the units"));
    const std::uint64_t seconds = TRY(last_option(call, 4, "EX", kHoldSeconds, kHoldSecondsMax));
    Stock stock = TRY(existing_stock(call, call.words[1]));
    const std::optional<Reservation> before = TRY(stock.find(id));
    if (before && before->units != units) {
        return refuse("MISMATCH the reservation {} is of {} units; use a new id", in_quotes(id),
                      before->units);
    }
    if (before && before->state != Reservation::State::kHeld &&
        before->state != Reservation::State::kCommitted) {
        call.out.error(refusal_of_ended(id, *before));
        return stock.save();
    }
    if (!before && units > stock.totals().free) {
        TRY(stock.note_failure(id, units, "SOLDOUT"));
        call.out.error(fmt::format("SOLDOUT wanted {}, free {}, held by others {}", units,
                                   stock.totals().free, stock.totals().held));
        return stock.save();
    }
    if (!before && stock.held_reservations() >= kHeldReservationsMax) {
        return refuse("TRYAGAIN a stock holds at most {} reservations at once",
                      kHeldReservationsMax);
    }
    if (!before) {
        TRY(stock.hold(id, units, seconds * 1000));
    }
    call.out.integer(static_cast<std::int64_t>(stock.totals().free));
    return stock.save();
}

// To cancel an expired reservation is no error: its units are free, as the client wants.
template <Reservation::State kWanted>
Result<void> end_reservation(Invocation& call) {
    const ByteView id = call.words[3];
    Stock stock = TRY(existing_stock(call, call.words[2]));
    const std::optional<Reservation> found =
        id.size() > kReservationIdBytesMax ? std::nullopt : TRY(stock.find(id));
    if (!found) {
        return refuse("NOTFOUND the stock has no reservation {}", in_quotes(id));
    }
    // A reservation expires without a write, so the watched keys of a COMMIT do not show that.
    if (kWanted == Reservation::State::kCommitted && found->state == Reservation::State::kHeld &&
        found->ends_ms <= call.keys.commit_time().micros() / 1000) {
        return call.keys.spoil(model::conflict("a reservation has expired since it began").error());
    }
    const bool has_expired = found->state == Reservation::State::kExpired;
    const bool is_late = has_expired && kWanted == Reservation::State::kCommitted;
    if (found->state == Reservation::State::kHeld || (is_late && MUTANT(commands_oversell))) {
        TRY(stock.end(id, *found, kWanted));
        call.out.simple("OK");
    } else if (is_late) {
        TRY(stock.note_failure(id, found->units, "EXPIRED"));
        call.out.error(refusal_of_ended(id, *found));
    } else if (has_expired || found->state == kWanted) {
        call.out.simple("OK");
    } else {
        call.out.error(refusal_of_ended(id, *found));
    }
    return stock.save();
}

// Begins a map, to which the caller adds `more` pairs.
void say_stock(Invocation& call, const Stock::Totals& totals, std::size_t more) {
    call.out.map(6 + more);
    say_values(call.out, "name", call.words[2], "total", totals.total, "free", totals.free, "held",
               totals.held, "sold", totals.sold, "failures", totals.failures);
}

Result<void> reservation_show(Invocation& call) {
    if (call.words.size() > 4) {
        return wrong_arity("reservation|show");
    }
    Stock stock = TRY(Stock::open(call.keys, call.words[2]));
    if (call.words.size() == 3) {
        stock.exists() ? say_stock(call, stock.totals(), 0) : call.out.null();
        return {};
    }
    const ByteView id = call.words[3];
    const std::optional<Reservation> found =
        id.size() > kReservationIdBytesMax ? std::nullopt : TRY(stock.find(id));
    if (!found) {
        call.out.null();
        return {};
    }
    const bool is_held = found->state == Reservation::State::kHeld;
    say_map(call.out, "name", call.words[2], "id", id, "units", found->units, "state",
            name_of(found->state), "expires_in_ms",
            is_held ? found->ends_ms - stock.totals().as_of_ms : 0);
    return {};
}

Result<void> reservation_audit(Invocation& call) {
    Stock stock = TRY(existing_stock(call, call.words[2]));
    const Stock::Recount counted = TRY(stock.recount());
    say_stock(call, stock.totals(), 4);
    say_values(call.out, "reservations", counted.reservations, "counted_held", counted.held,
               "counted_sold", counted.sold, "ok");
    call.out.boolean(counted.agrees);
    return {};
}

Result<void> reservation_failures(Invocation& call) {
    const std::uint64_t count = TRY(last_option(call, 3, "COUNT", kFailuresShown, INT64_MAX));
    Stock stock = TRY(existing_stock(call, call.words[2]));
    const std::vector<FailedAttempt> failures = TRY(stock.latest_failures(count));
    call.out.array(failures.size());
    for (const FailedAttempt& each : failures) {
        say_map(call.out, "id", each.id, "error", each.error, "units", each.units, "free",
                each.free, "at_ms", each.at_ms);
    }
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kReservationCommands = {
    {"reservation", -2, 0, kNoKeys, "coordination", "-",
     "A container for commands about stocks and their reservations.", Container{}},
    {"reservation|audit", 3, kReadonly | kHidden, kKeyOfSubcommand, "coordination", "-",
     "Recounts a stock's reservations, and checks that its units add up.", reservation_audit},
    {"reservation|cancel", 4, kWrite | kHidden, kKeyOfSubcommand, "coordination", "-",
     "Frees the units of a reservation.", end_reservation<Reservation::State::kCancelled>},
    {"reservation|commit", 4, kWrite | kHidden, kKeyOfSubcommand, "coordination", "-",
     "Sells the units of a reservation.", end_reservation<Reservation::State::kCommitted>},
    {"reservation|failures", -3, kReadonly | kHidden, kKeyOfSubcommand, "coordination", "-",
     "Returns a stock's latest failed attempts, newest first.", reservation_failures},
    {"reservation|show", -3, kReadonly | kHidden, kKeyOfSubcommand, "coordination", "-",
     "Describes a stock, or one of its reservations.", reservation_show},
    {"reservation|stock", 4, kWrite | kDenyOom | kHidden, kKeyOfSubcommand, "coordination", "-",
     "Adds units to a stock, or takes free ones away.", reservation_stock},
    {"reserve", -4, kWrite | kDenyOom | kHidden, kOneKey, "coordination", "-",
     "Holds units of a stock until they are committed, cancelled or expire.", reserve},
};
// clang-format on

}  // namespace distkv::commands
