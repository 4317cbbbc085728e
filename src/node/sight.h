// The cluster as one of its nodes sees it, and what people should know of that first.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "control/hails.h"
#include "directory/overview.h"

namespace distkv::node {

struct NodeSight {
    std::set<base::NodeId> hears;             // As it said last,
    time::Duration hears_for{};               // and has said for so long.
    std::optional<time::Duration> heard_ago;  // By the one who looks; nothing: never, or itself.
    std::optional<control::DiskUse> disk;     // Nothing: it has not said.
    bool clock_is_off = false;
};

struct Sight {
    const directory::State& directory;
    base::NodeId here;                        // Who looks.
    std::map<base::NodeId, NodeSight> nodes;  // All members; `hears` of those who are up alone.
    std::size_t leaderless = 0;               // Partitions whose home has no known leader.
    std::size_t leaderless_branches = 0;      // Branches that follow a home and have none.

    // Somebody hears it.
    [[nodiscard]] bool is_up(base::NodeId node) const;
};

Sight look(const directory::State& directory, const control::Hails& hails);

struct Verdict {
    bool healthy = true;
    std::string text;  // A sentence or two: what is wrong, and what to do.
};
Verdict judge(const Sight& sight);

// Why a node that drains cannot give away what it has, and what would help; empty: it can.
std::string why_it_stays(const Sight& sight, base::NodeId node);

}  // namespace distkv::node
