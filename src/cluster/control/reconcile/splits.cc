#include "control/reconcile/splits.h"

#include "control/reconcile/cluster_view.h"
#include "directory/global.h"
#include "directory/splits.h"

namespace distkv::control {

namespace {

constexpr Duration kFirstSplitPause = std::chrono::milliseconds(500);
constexpr int kSplitPauseDoublingsMax = 10;  // That makes eight and a half minutes.

// The twins will be on the same nodes.
std::vector<NodeId> nodes_of_partition(const directory::State& state, GroupId home) {
    std::vector<NodeId> nodes = directory::wanted_nodes(*state.find(home));
    for (const GroupId other : state.others_of(home)) {
        std::ranges::copy(directory::wanted_nodes(*state.find(other)), std::back_inserter(nodes));
    }
    return nodes;
}

// Fails, in an operator's words, if the directory or the state of a node forbids the split.
Result<void> check_may_split(const directory::State& state, const Probes& probes, GroupId home) {
    TRY(directory::check_can_split(state, home));
    for (const NodeId node : nodes_of_partition(state, home)) {
        const char* const trouble = !probes.is_up(node) ? "does not answer"
                                    : probes.reports(node, Condition::kDiskLow)
                                        ? "is low on disk space"
                                    : probes.runs_ahead(node) ? "has timestamps that are ahead"
                                                              : nullptr;
        if (trouble != nullptr) {
            return fail(Errc::kRetry, "node {} {}", node, trouble);
        }
    }
    return {};
}

}  // namespace

std::optional<std::string> why_no_split(const directory::State& state, KeyspaceId id) {
    const directory::Keyspace& keyspace = *state.find(id);
    if (keyspace.growth == directory::Growth::kFixed || !homes_to_split(state, id).empty()) {
        return std::nullopt;
    }
    return keyspace.split_trouble != directory::SplitTrouble::kNone
               ? std::string(explain(keyspace.split_trouble))
               : "no partition is busy or large enough";
}

std::optional<std::string> progress_of_splits(const directory::State& state, const Probes& probes,
                                              KeyspaceId id) {
    const directory::Keyspace& keyspace = *state.find(id);
    const std::vector<GroupId> homes = directory::homes_to_split(state, id);
    if (homes.empty()) {
        return std::nullopt;
    }
    std::string text =
        fmt::format("because {}", explain(cause_of_split(state, *state.find(homes.front()))));
    text += keyspace.partitions_wanted > 0 ? fmt::format(" to {}", keyspace.partitions_wanted) : "";
    const auto has_begun = [&state](GroupId home) { return !state.twins_of(home).empty(); };
    const auto may_begin = [&](GroupId home) {
        return check_may_split(state, probes, home).has_value();
    };
    if (const auto begun = std::ranges::count_if(homes, has_begun); begun > 0) {
        text += fmt::format("; {} being copied", begun);
    } else if (std::ranges::none_of(homes, may_begin)) {
        text += "; held up: " + check_may_split(state, probes, homes.front()).error().detail;
    }
    if (keyspace.split_trouble != directory::SplitTrouble::kNone) {
        text +=
            fmt::format("; the last try was given up, because {}", explain(keyspace.split_trouble));
    }
    return text;
}

// A twin's copy loads its nodes as a move does, so it counts as one.
std::vector<directory::BeginSplit> SplitSchedule::due(const directory::State& state,
                                                      const Probes& probes, MonoTime now) {
    std::vector<directory::BeginSplit> due;
    std::optional<std::map<NodeId, std::size_t>> busy;
    decltype(tries_) wanted;
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        for (const GroupId home : directory::homes_to_split(state, id)) {
            const std::pair name(home, keyspace.policy_version + state.find(home)->splits);
            Tries& tries = wanted[name] = tries_[name];
            const bool has_begun = !state.twins_of(home).empty();
            busy = busy ? std::move(busy) : moves_by_node(state);
            const std::vector<NodeId> nodes = nodes_of_partition(state, home);
            const auto is_busy = [&busy](NodeId node) { return (*busy)[node] >= kMovesPerNodeMax; };
            const bool begins = !has_begun && now >= tries.again &&
                                std::ranges::none_of(nodes, is_busy) &&
                                check_may_split(state, probes, home);
            if (begins) {
                due.push_back({home, state.find(home)->epoch});
                tries.count = std::min(tries.count + 1, kSplitPauseDoublingsMax);
                std::ranges::for_each(nodes, [&busy](NodeId node) { ++(*busy)[node]; });
            }
            if (begins || has_begun) {
                tries.again = now + kFirstSplitPause * (1 << tries.count);
            }
        }
    }
    tries_ = std::move(wanted);
    return due;
}

}  // namespace distkv::control
