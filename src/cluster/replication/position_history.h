// Where the log of a home stood at past moments. It tells how many writes lie above a stamp, and
// how old they are at most, without asking a wall clock.
#pragma once

#include "time/hlc.h"

namespace distkv::replication {

class PositionHistory {
public:
    struct Step {
        MonoTime at{};
        std::uint64_t index = 0;  // Applied by then.
        Hlc newest;
    };

    // Old steps thin out, so the size is bounded.
    void add(const Step& step);
    // Returns the last step that had no write above the stamp.
    [[nodiscard]] std::optional<Step> before(Hlc stamp) const;

private:
    std::vector<Step> steps_;
};

}  // namespace distkv::replication
