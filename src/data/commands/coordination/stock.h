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

// The largest integer that Lua and JSON represent exactly.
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
    Bytes id;
    Bytes error;  // "SOLDOUT" or "EXPIRED".
    std::uint64_t units = 0;
    std::uint64_t free = 0;
    std::uint64_t at_ms = 0;
};

// A stock while one command works on it. The totals change in memory, and only save() writes them.
class Stock {
public:
    struct Totals {
        std::uint64_t total = 0;
        std::uint64_t free = 0;
        std::uint64_t held = 0;
        std::uint64_t sold = 0;
        std::uint64_t sold_forgotten = 0;  // Units sold by reservations that are no longer kept.
        std::uint64_t failures = 0;
        std::uint64_t as_of_ms = 0;  // It never goes back, whatever a leader's clock says.
    };
    struct Recount {
        std::uint64_t reservations = 0;
        std::uint64_t held = 0;
        std::uint64_t sold = 0;
        bool agrees = false;  // The recount matches the totals, and they add up.
    };

    // The totals count expired units as free. A missing stock has none.
    static Result<Stock> open(Workspace& keys, ByteView name);

    [[nodiscard]] bool exists() const { return exists_; }
    [[nodiscard]] const Totals& totals() const { return totals_; }
    [[nodiscard]] std::uint64_t held_reservations() const { return held_reservations_; }
    Result<std::optional<Reservation>> find(ByteView id);
    Result<Recount> recount();
    Result<std::vector<FailedAttempt>> latest_failures(std::uint64_t count);

    // The caller has checked that there are enough free units, and that the total fits.
    void add(std::int64_t units);
    Result<void> hold(ByteView id, std::uint64_t units, std::uint64_t ms);
    // `held` must be held, and `state` is kCommitted or kCancelled.
    Result<void> end(ByteView id, Reservation held, Reservation::State state);
    Result<void> note_failure(ByteView id, std::uint64_t units, ByteView error);
    // Writes nothing if nothing has changed.
    Result<void> save();

private:
    Stock(Workspace& keys, ByteView name, Collection reservations, Collection deadlines)
        : keys_(&keys), name_(name), reservations_(reservations), deadlines_(deadlines) {}

    Result<void> free_expired();
    Result<void> forget_oldest();
    Result<void> put(ByteView id, const Reservation& reservation);
    [[nodiscard]] Result<Reservation> decode(ByteView stored) const;

    Workspace* keys_;
    ByteView name_;
    Collection reservations_;
    Collection deadlines_;
    Totals totals_;
    std::uint64_t held_reservations_ = 0;
    bool exists_ = false;
    bool changed_ = false;
};

}  // namespace distkv::commands
