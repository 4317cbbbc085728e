// Bounds the memory of requests whose user is not known yet. They have a budget of their own,
// because strangers must not use up what `limits.in_flight` grants to users.
#pragma once

#include "world/reactors.h"

namespace distkv::service {

// One connection's share of that budget.
class UncheckedBytes {
public:
    struct Budget {
        const char* name = "";
        std::size_t free_bytes = 0;  // A request up to this size does not count.
        std::size_t bytes_max = 0;   // Of all connections together.
    };

    // `all` counts the shares of all connections.
    UncheckedBytes(world::Tally all, Budget budget) : budget_(budget), all_(std::move(all)) {}
    UncheckedBytes(const UncheckedBytes&) = delete;
    UncheckedBytes& operator=(const UncheckedBytes&) = delete;
    ~UncheckedBytes() { release(); }

    // Sets the share. kRetry: there is no room, and the share is given back.
    Result<void> hold(std::size_t bytes) {
        release();
        held_ = bytes > budget_.free_bytes ? bytes : 0;
        if (held_ == 0 || all_.add(held_) <= budget_.bytes_max) {
            return {};
        }
        release();
        return fail(Errc::kRetry, std::string("overloaded: ") + budget_.name +
                                      " would take more than " + std::to_string(budget_.bytes_max) +
                                      " bytes");
    }
    void release() {
        if (held_ > 0) {
            all_.subtract(std::exchange(held_, 0));
        }
    }

private:
    Budget budget_;
    world::Tally all_;
    std::size_t held_ = 0;
};

}  // namespace distkv::service
