// A count that all reactors of a node share, for limits of the whole node. It is the only memory
// that they share. A change is slow beside other cores, so common requests must make none.
#pragma once

#include <atomic>

#include "base/prelude.h"

namespace distkv::world {

// A copy refers to the same count.
class Tally {
public:
    [[nodiscard]] std::uint64_t value() const { return *count_; }
    std::uint64_t add(std::uint64_t amount) { return *count_ += amount; }  // Returns the sum.
    void subtract(std::uint64_t amount) { *count_ -= amount; }
    // Returns false, and changes nothing, unless the count is `expected`.
    bool replace(std::uint64_t expected, std::uint64_t value) {
        return count_->compare_exchange_strong(expected, value);
    }

private:
    friend class Tallies;

    std::shared_ptr<std::atomic<std::uint64_t>> count_ =
        std::make_shared<std::atomic<std::uint64_t>>(0);
};

// The tallies of a node, by name. Its owner does any locking.
class Tallies {
public:
    Tally find_or_add(const std::string& name) {
        if (!all_.contains(name)) {
            std::erase_if(all_, [](const auto& at) {
                return at.second.count_.use_count() == 1 && at.second.value() == 0;
            });
        }
        return all_[name];
    }

private:
    std::map<std::string, Tally> all_;
};

}  // namespace distkv::world
