#include "commands/coordination/stock.h"

#include "commands/coordination/records.h"
#include "commands/streams/fields.h"
#include "model/hidden.h"

namespace distkv::commands {

using model::Hidden;
using model::hidden_key;

void fields(auto& f, base::Like<Stock::Totals> auto& totals) {
    f.version(1);
    f(totals.total, totals.free, totals.held, totals.sold);
    f(totals.sold_forgotten, totals.failures, totals.as_of_ms);
}

void fields(auto& f, base::Like<Reservation> auto& reservation) {
    f.version(1);
    f.choice(reservation.state, Reservation::State::kCancelled, "state");
    f(reservation.units, reservation.ends_ms);
}

namespace {

static_assert(kHeldReservationsMax < kKeptReservationsMax, "a full stock has one to forget");
static_assert(kHeldReservationsMax + kKeptReservationsMax < base::limits::kElementsWalkedMax);

// How many old reservations each new one removes. More than one, so that a backlog shrinks.
constexpr std::uint64_t kForgottenAtOnce = 4;

// A member of kDeadlines. It includes the units, so that freeing expired ones reads only the index.
struct Deadline {
    std::uint64_t units = 0;
    ByteView id;
};
constexpr auto kDeadlineFields = [](auto& f, auto& deadline) {
    f(deadline.units);
    f.bytes(deadline.id, base::limits::kElementBytesMax);
};
constexpr auto kFailureFields = [](auto& f, auto& failure) {
    f.version(1);
    f.bytes(failure.id, base::limits::kElementBytesMax);
    f.bytes(failure.error, kNameBytesMax);
    f(failure.units, failure.free, failure.at_ms);
};

Result<Deadline> deadline_in(const Item& member) {
    return decode_hidden_record<Deadline>(member.element, kDeadlineFields);
}

Result<std::uint64_t> count_ended(Collection& deadlines, std::uint64_t until_ms) {
    return deadlines.rank(score_prefix(static_cast<double>(until_ms + 1)));
}

}  // namespace

Result<Stock> Stock::open(Workspace& keys, ByteView name) {
    for (const Hidden kind : {Hidden::kStock, Hidden::kReservations, Hidden::kDeadlines}) {
        // Errors wait, so all keys load together.
        static_cast<void>(keys.open(hidden_key(kind, name)));
    }
    Stock stock(
        keys, name,
        TRY(Collection::open(keys, hidden_key(Hidden::kReservations, name), crdt::Type::kMap)),
        TRY(Collection::open(keys, hidden_key(Hidden::kDeadlines, name), crdt::Type::kSortedSet)));
    const model::OpReply stored = TRY(keys.act(hidden_key(Hidden::kStock, name), model::Get{}));
    if (const auto& bytes = std::get<model::MaybeBytes>(stored.answer)) {
        stock.exists_ = true;
        stock.totals_ = TRY(decode_hidden_record<Totals>(*bytes));
    }
    TRY(stock.free_expired());
    return stock;
}

Result<void> Stock::free_expired() {
    const std::uint64_t from = TRY(count_ended(deadlines_, totals_.as_of_ms));
    totals_.as_of_ms = std::max(totals_.as_of_ms, keys_->now_ms());
    const std::uint64_t until = TRY(count_ended(deadlines_, totals_.as_of_ms));
    for (const Item& member : TRY(deadlines_.elements(from, until - from))) {
        const std::uint64_t units = TRY(deadline_in(member)).units;
        totals_.held -= units;
        totals_.free += units;
        changed_ = true;
    }
    held_reservations_ = deadlines_.size() - until;
    return {};
}

Result<Reservation> Stock::decode(ByteView stored) const {
    Reservation reservation = TRY(decode_hidden_record<Reservation>(stored));
    if (reservation.state == Reservation::State::kHeld && reservation.ends_ms <= totals_.as_of_ms) {
        reservation.state = Reservation::State::kExpired;
    }
    return reservation;
}

Result<std::optional<Reservation>> Stock::find(ByteView id) {
    const model::MaybeBytes stored = TRY(reservations_.get(id));
    return stored ? std::optional(TRY(decode(*stored))) : std::nullopt;
}

// Counts from the hash of reservations. The totals are maintained from the sorted set of deadlines,
// so the two are independent.
Result<Stock::Recount> Stock::recount() {
    Recount counted{.reservations = reservations_.size(), .sold = totals_.sold_forgotten};
    for (const Item& each : TRY(reservations_.items(0, reservations_.size()))) {
        const Reservation reservation = TRY(decode(each.value));
        counted.held += reservation.state == Reservation::State::kHeld ? reservation.units : 0;
        counted.sold += reservation.state == Reservation::State::kCommitted ? reservation.units : 0;
    }
    // A sum that has wrapped around must not pass.
    const bool fits = std::max({totals_.free, totals_.held, totals_.sold}) <= totals_.total;
    counted.agrees = fits && totals_.free + totals_.held + totals_.sold == totals_.total &&
                     counted.held == totals_.held && counted.sold == totals_.sold &&
                     counted.reservations == deadlines_.size();
    return counted;
}

Result<std::vector<FailedAttempt>> Stock::latest_failures(std::uint64_t count) {
    XStream stream = TRY(XStream::open(*keys_, hidden_key(Hidden::kFailures, name_)));
    std::vector<FailedAttempt> failures;
    for (const StreamEntry& entry : TRY(stream.read(TRY(stream.entries()).last(count)))) {
        const std::vector<ByteView> words = TRY(fields_and_values_in(*entry.stored));
        const ByteView failure = words.empty() ? "" : words.back();
        failures.push_back(TRY(decode_hidden_record<FailedAttempt>(failure, kFailureFields)));
    }
    std::ranges::reverse(failures);
    return failures;
}

void Stock::add(std::int64_t units) {
    totals_.total += static_cast<std::uint64_t>(units);
    totals_.free += static_cast<std::uint64_t>(units);
    changed_ = true;
}

Result<void> Stock::put(ByteView id, const Reservation& reservation) {
    const Bytes member = base::to_bytes(Deadline{reservation.units, id}, kDeadlineFields);
    static_cast<void>(TRY(reservations_.put(id, base::to_bytes(reservation))));
    static_cast<void>(TRY(deadlines_.put_score(member, static_cast<double>(reservation.ends_ms))));
    changed_ = true;
    return {};
}

Result<void> Stock::hold(ByteView id, std::uint64_t units, std::uint64_t ms) {
    TRY(forget_oldest());
    totals_.free -= units;
    totals_.held += units;
    const std::int64_t lag_ms = keys_->lag_ms_for(static_cast<std::int64_t>(ms));
    return put(id, {.units = units, .ends_ms = totals_.as_of_ms + ms + lag_ms});
}

Result<void> Stock::end(ByteView id, Reservation held, Reservation::State state) {
    totals_.held -= held.units;
    (state == Reservation::State::kCommitted ? totals_.sold : totals_.free) += held.units;
    return put(id, {.state = state, .units = held.units, .ends_ms = totals_.as_of_ms});
}

Result<void> Stock::forget_oldest() {
    const std::uint64_t ended = deadlines_.size() - held_reservations_;
    for (const Item& member : TRY(deadlines_.elements(0, std::min(ended, kForgottenAtOnce)))) {
        if (deadlines_.size() < kKeptReservationsMax &&
            static_cast<std::uint64_t>(member.score) + kReservationKeptMs > totals_.as_of_ms) {
            break;
        }
        const ByteView id = TRY(deadline_in(member)).id;
        const std::optional<Reservation> old = TRY(find(id));
        if (old && old->state == Reservation::State::kCommitted) {
            totals_.sold_forgotten += old->units;
        }
        static_cast<void>(TRY(reservations_.remove(id)));
        static_cast<void>(TRY(deadlines_.remove(member.element)));
    }
    return {};
}

Result<void> Stock::note_failure(ByteView id, std::uint64_t units, ByteView error) {
    XStream stream = TRY(XStream::open(*keys_, hidden_key(Hidden::kFailures, name_)));
    const Bytes failure = base::to_bytes(
        FailedAttempt{Bytes(id), Bytes(error), units, totals_.free, totals_.as_of_ms},
        kFailureFields);
    const ByteView words[] = {"", failure};
    TRY(stream.add({.sequence = ++totals_.failures}, words));
    if (totals_.failures > kKeptFailuresMax) {
        static_cast<void>(TRY(stream.remove({.sequence = totals_.failures - kKeptFailuresMax})));
    }
    changed_ = true;
    return {};
}

Result<void> Stock::save() {
    if (changed_) {
        static_cast<void>(TRY(keys_->act(hidden_key(Hidden::kStock, name_),
                                         model::Set{.value = base::to_bytes(totals_)})));
    }
    return {};
}

}  // namespace distkv::commands
