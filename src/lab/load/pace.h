// The times at which a client's operations are due in an open loop. The rate is even and the
// clients take turns, whatever happened to earlier operations. Latency counts from these times, so
// a server that stalls for a second is charged for every operation that was due in that second.
#pragma once

#include "time/instant.h"

namespace distkv::load {

struct PaceOptions {
    double per_second = 1;  // Of all clients together.
    std::uint64_t clients = 1;
    std::uint64_t client = 0;  // Counted from 0.
};

class Pace {
public:
    Pace(MonoTime begin, const PaceOptions& options)
        : begin_(begin),
          number_(static_cast<double>(options.client)),
          clients_(static_cast<double>(options.clients)),
          interval_ns_(1e9 / options.per_second) {
        CHECK(options.per_second > 0 && options.client < options.clients);
    }

    [[nodiscard]] MonoTime due() const {
        return begin_ + Duration(static_cast<std::int64_t>(number_ * interval_ns_));
    }
    void next() { number_ += clients_; }

private:
    MonoTime begin_;
    double number_;  // Of the next operation, counted over all clients. Exact up to 2^53.
    double clients_;
    double interval_ns_;
};

}  // namespace distkv::load
