// Detects duplicates among the questions of one asker. A duplicate from the network must not be
// served: it could do, much later, what the asker has been told did not happen.
#pragma once

#include <bitset>

#include "base/prelude.h"

namespace distkv::peer {

class Once {
public:
    // Whether this number arrives for the first time. One that arrives after tens of thousands of
    // later ones counts as a duplicate.
    bool is_first(std::uint64_t number);

private:
    static constexpr std::size_t kWindow = std::size_t{1} << 16U;

    // Each start of the asker numbers its questions upwards from a random number.
    struct Start {
        std::uint64_t newest = 0;
        std::bitset<kWindow> came;  // Indexed by the number modulo kWindow.
    };
    Start& start_of(std::uint64_t number);

    std::array<Start, 3> starts_;  // The latest first.
};

}  // namespace distkv::peer
