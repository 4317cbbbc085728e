// Counts and logs won elections: a line for each group, or one line for all if there are many, as
// after the death of a node that led hundreds.
#pragma once

#include "multiraft/fwd.h"
#include "multiraft/group_view.h"

namespace distkv::multiraft {

class Elections {
public:
    struct PerGroup {
        std::uint64_t led_term = 0;  // The term in which this replica leads; 0: it does not.
        std::optional<MonoTime> leaderless_since;
    };

    explicit Elections(Context& host) : host_(host) {}

    void after_step(Group& group);
    // Writes the lines that are due. Call it regularly.
    void report();

private:
    struct Won {
        MonoTime at{};
        GroupId group;
        std::uint64_t term = 0;
        Duration took{};
    };

    Context& host_;
    std::vector<Won> unreported_;
};

}  // namespace distkv::multiraft
