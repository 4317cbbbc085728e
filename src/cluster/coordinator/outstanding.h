// Marks a write's number as outstanding while it lives. Partitions may forget the answers to
// numbers below the lowest. Private to the module.
#pragma once

#include <cstdint>
#include <set>

#include "base/check.h"

namespace distkv::coordinator {

class Outstanding {
public:
    Outstanding(std::set<std::uint64_t>& outstanding, std::uint64_t number)
        : outstanding_(outstanding), number_(number) {
        const bool is_new = outstanding_.insert(number_).second;
        CHECK(is_new, "the clock gives each stamp once");
    }
    ~Outstanding() { outstanding_.erase(number_); }
    Outstanding(const Outstanding&) = delete;
    Outstanding& operator=(const Outstanding&) = delete;

    [[nodiscard]] std::uint64_t lowest() const { return *outstanding_.begin(); }

private:
    std::set<std::uint64_t>& outstanding_;
    std::uint64_t number_;
};

}  // namespace distkv::coordinator
