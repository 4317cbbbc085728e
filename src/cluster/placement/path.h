// Finds a path from a node that has too much to one that has too little, through other nodes if
// necessary. Each step moves one thing from one node to the next. The path is a shortest one, so
// few things move.
//
// A path moves no thing twice. If the shortest way to a node uses a thing that a later step needs,
// the search does not try a longer way: that rare case would need another kind of search.
#pragma once

#include "base/prelude.h"

namespace distkv::placement {

struct Step {
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    std::uint32_t thing = 0;
};

struct PathQuestion {
    std::size_t nodes = 0;
    std::vector<std::uint32_t> sources;  // Tried in this order.
    std::vector<std::uint32_t> goals;
};

namespace detail {

struct Reached {
    bool by_step = false;
    Step step{};
};

// Returns the steps to a node. No thing may move twice in one path: each step was judged alone.
inline std::vector<Step> path_to(std::uint32_t node, const std::vector<Reached>& reached) {
    std::vector<Step> path;
    while (reached[node].by_step) {
        path.insert(path.begin(), reached[node].step);
        node = reached[node].step.from;
    }
    return path;
}

inline std::vector<std::uint32_t> unseen_of(const std::vector<bool>& seen) {
    std::vector<std::uint32_t> unseen;
    for (std::uint32_t node = 0; node < seen.size(); ++node) {
        if (!seen[node]) {
            unseen.push_back(node);
        }
    }
    return unseen;
}

}  // namespace detail

// `for_each_step(from, unseen, visit)` must call `visit(to, thing)` for each step from a node to an
// unseen one, until `visit` returns true. The result is empty if there is no path.
template <class ForEachStep>
std::vector<Step> find_path(const PathQuestion& question, ForEachStep for_each_step) {
    std::vector<bool> seen(question.nodes);
    std::vector<bool> is_goal(question.nodes);
    std::vector<detail::Reached> reached(question.nodes);
    for (const std::uint32_t goal : question.goals) {
        is_goal[goal] = true;
    }
    std::vector<std::uint32_t> queue = question.sources;
    for (const std::uint32_t source : queue) {
        seen[source] = true;
    }
    for (std::size_t next = 0; next < queue.size(); ++next) {
        const std::uint32_t from = queue[next];
        const std::vector<Step> before = detail::path_to(from, reached);
        const std::vector<std::uint32_t> unseen = detail::unseen_of(seen);
        std::optional<std::uint32_t> found;
        for_each_step(from, unseen, [&](std::uint32_t to, std::uint32_t thing) {
            if (seen[to] || std::ranges::contains(before, thing, &Step::thing)) {
                return false;
            }
            seen[to] = true;
            reached[to] = {.by_step = true, .step = {.from = from, .to = to, .thing = thing}};
            queue.push_back(to);
            if (is_goal[to]) {
                found = to;
            }
            return found.has_value();
        });
        if (found) {
            return detail::path_to(*found, reached);
        }
    }
    return {};
}

}  // namespace distkv::placement
