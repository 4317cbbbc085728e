// Counts the open connections that a listener has accepted. The listener or a connection may be
// destroyed first: a node that stops listening still finishes what it has begun.
#pragma once

#include "base/prelude.h"

namespace distkv::os {

class Seats;

class Seat {
public:
    Seat() = default;
    inline ~Seat();
    Seat(const Seat&) = delete;
    Seat& operator=(const Seat&) = delete;

    inline void take(Seats& seats);

private:
    friend class Seats;

    Seats* seats_ = nullptr;
};

class Seats {
public:
    Seats() = default;
    ~Seats() {
        for (Seat* seat : taken_) {
            seat->seats_ = nullptr;
        }
    }
    Seats(const Seats&) = delete;
    Seats& operator=(const Seats&) = delete;

    [[nodiscard]] std::size_t taken() const { return taken_.size(); }

private:
    friend class Seat;

    std::set<Seat*> taken_;
};

inline Seat::~Seat() {
    if (seats_ != nullptr) {
        seats_->taken_.erase(this);
    }
}

inline void Seat::take(Seats& seats) {
    seats_ = &seats;
    seats.taken_.insert(this);
}

}  // namespace distkv::os
