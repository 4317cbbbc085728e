// A voter on an old disk and one that lags are a majority, so the directory can forget its latest
// changes. A node that has applied them may return later. Its partitions, its users and its
// clients' tokens still rest on them, so it is not enough to give it the others' directory
// (decision 67).
//
// Most changes during an outage only say which branch is the home, and which is its standby. A new
// epoch replaces those. All other changes are called *decisions* here. They are an operator's
// orders, or give out ids that may mean something else by now. A node that knows a forgotten one
// must stop.

#include "base/crc32c.h"
#include "directory/apply/commands.h"

namespace distkv::directory {

namespace {

template <class... Kinds>
bool is_one_of(const Command& command) {
    return (std::holds_alternative<Kinds>(command) || ...);
}

// A new kind of command is a decision, until it is shown to be safe to forget.
bool is_decision(const Command& command) {
    if (const auto* const change = std::get_if<ChangeSettings>(&command)) {
        return !only_notes_backups(*change);
    }
    const bool ends_with_its_epoch =
        is_one_of<FailOver, MoveHome, SetStandbys, GiveUpCut, FollowSun, Rejoin>(command);
    const bool comes_again_if_needed =
        is_one_of<UpdateMember, StartServing, SetDirectoryVoters, PreferLeader, ReportMembers,
                  ConfirmPin, SetDead, NoteComparison>(command);
    return !ends_with_its_epoch && !comes_again_if_needed;
}

}  // namespace

// Each digest includes the one before, so the last one stands for all earlier decisions.
void note_decision(Editor& state, const Command& command) {
    if (state.cluster().feature_level < model::kFeatureLevel2 || !is_decision(command)) {
        return;
    }
    std::vector<std::uint64_t>& all = state.contents().decisions;
    const auto before = static_cast<std::uint32_t>(all.empty() ? 0 : all.back());
    all.push_back(state.revision() << 32U | base::crc32c(directory::encode(command), before));
    if (all.size() > kDecisionsMax) {
        all.erase(all.begin());
    }
}

Rejoin Rejoin::of(NodeId node, const Contents& known) {
    Rejoin command{.node = node,
                   .revision = known.cluster.revision,
                   .last_decision = known.decisions.empty() ? UINT64_MAX : known.decisions.back()};
    for (const auto& [group, branch] : known.branches) {
        if (branch.is_home()) {
            command.epochs[group] = branch.epoch;
        }
    }
    return command;
}

Result<Answer> run(Editor& state, const Rejoin& command) {
    Member& member = *TRY(state.member_at(command.node));
    if (std::ranges::count(state.contents().decisions, command.last_decision) == 0) {
        return Answer{.changed = !std::exchange(member.knows_more, true)};
    }
    // A session hears of a loss only if that has a later revision than its token.
    Answer answer{.changed = state.revision() < command.revision, .node = command.node};
    state.contents().cluster.revision = std::max(state.revision(), command.revision);
    for (const auto& [group, epoch] : command.epochs) {
        if (!state.live_branch(group) || state.find(group)->epoch > epoch) {
            continue;
        }
        const GroupId home = state.find(group)->is_home() ? group : state.find(group)->follows;
        const std::vector<GroupId> others = state.others_of(home);
        if (others.empty()) {
            continue;  // No failover can have happened.
        }
        state.at(home).epoch = epoch;
        for (const GroupId other : others) {
            state.at(other).epoch = epoch;
        }
        state.begin_epoch(home, home);
        answer.changed = true;
    }
    return answer;
}

}  // namespace distkv::directory
