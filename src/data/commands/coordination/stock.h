// A stock of units and its reservations, in four hidden keys:
//
//     kStock          a string: Totals
//     kReservations   a hash: a Reservation for each id
//     kDeadlines      a sorted set: the units and id of each reservation, by when it ends
//     kFailures       a stream: the latest failed attempts
//
// A reservation is held while its end is after Totals::as_of_ms. So freeing expired ones writes
// only the totals, however many they are. A commit or cancellation moves the end to that moment.
#pragma once

#include "commands/collections/collection.h"

namespace distkv::commands {

// Lua and JSON count exactly up to this.
inline constexpr std::uint64_t kUnitsMax = (std::uint64_t{1} << 53) - 1;
// A command may walk over all held reservations, and an audit walks over all that are kept.
inline constexpr std::uint64_t kHeldReservationsMax = 50'000;
inline constexpr std::uint64_t kKeptReservationsMax = 100'000;
inline constexpr std::uint64_t kReservationKeptMs = 86'400'000;  // A day after its end.
inline constexpr std::uint64_t kKeptFailuresMax = 1000;

struct Reservation {
    enum class State : std::uint8_t { kHeld, kCommitted, kCancelled, kExpired };
    State state = State::kHeld;  // An expired one is stored as held.
    std::uint64_t units = 0;
    std::uint64_t ends_ms = 0;  // Since 1970.
};

struct FailedAttempt {
    base::Bytes id;
    base::Bytes error;  // "SOLDOUT" or "EXPIRED".
    std::uint64_t units = 0;
    std::uint64_t free = 0;
    std::uint64_t at_ms = 0;
};

// It serves one command. Only save() writes the totals.
class Stock {
public:
    struct Totals {
        std::uint64_t total = 0;
        std::uint64_t free = 0;
        std::uint64_t held = 0;
        std::uint64_t sold = 0;
        std::uint64_t sold_forgotten = 0;  // By reservations that are no longer kept.
        std::uint64_t failures = 0;
        std::uint64_t as_of_ms = 0;  // It never goes back, whatever a leader's clock says.
    };
    struct Recount {
        std::uint64_t reservations = 0;
        std::uint64_t held = 0;
        std::uint64_t sold = 0;
        bool agrees = false;  // With the totals, which add up too.
    };

    // The totals count expired units as free. A missing stock has none.
    static base::Result<Stock> open(Workspace& keys, base::ByteView name);

    [[nodiscard]] bool exists() const { return exists_; }
    [[nodiscard]] const Totals& totals() const { return totals_; }
    [[nodiscard]] std::uint64_t held_reservations() const { return held_reservations_; }
    base::Result<std::optional<Reservation>> find(base::ByteView id);
    base::Result<Recount> recount();
    base::Result<std::vector<FailedAttempt>> latest_failures(std::uint64_t count);

    // The caller has checked that there are enough free units, and that the total fits.
    void add(std::int64_t units);
    base::Result<void> hold(base::ByteView id, std::uint64_t units, std::uint64_t ms);
    // `held` must be held, and `state` is kCommitted or kCancelled.
    base::Result<void> end(base::ByteView id, Reservation held, Reservation::State state);
    base::Result<void> note_failure(base::ByteView id, std::uint64_t units, base::ByteView error);
    // Writes nothing if nothing has changed.
    base::Result<void> save();

private:
    Stock(Workspace& keys, base::ByteView name, Collection reservations, Collection deadlines)
        : keys_(&keys), name_(name), reservations_(reservations), deadlines_(deadlines) {}

    base::Result<void> free_expired();
    base::Result<void> forget_oldest();
    base::Result<void> put(base::ByteView id, const Reservation& reservation);
    [[nodiscard]] base::Result<Reservation> decode(base::ByteView stored) const;

    Workspace* keys_;
    base::ByteView name_;
    Collection reservations_;
    Collection deadlines_;
    Totals totals_;
    std::uint64_t held_reservations_ = 0;
    bool exists_ = false;
    bool changed_ = false;
};

}  // namespace distkv::commands
