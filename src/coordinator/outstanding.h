// Private to the module.
#pragma once

#include <cstdint>
#include <set>

#include "coordinator/coordinator.h"

namespace distkv::coordinator {

// Marks a request's number as outstanding. Answers to numbers below the lowest are not needed.
class Coordinator::Number {
public:
    Number(std::set<std::uint64_t>& outstanding, std::uint64_t number)
        : outstanding_(outstanding), number_(number) {
        outstanding_.insert(number_);
    }
    ~Number() { outstanding_.erase(number_); }
    Number(const Number&) = delete;
    Number& operator=(const Number&) = delete;

    [[nodiscard]] std::uint64_t lowest() const { return *outstanding_.begin(); }

private:
    std::set<std::uint64_t>& outstanding_;
    std::uint64_t number_;
};

}  // namespace distkv::coordinator
