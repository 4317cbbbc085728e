#include "replication/history.h"

namespace distkv::replication {

using partition::History;

namespace {

// After this long, a branch whose leader is not known is presumed dead, and is not waited for.
// The first probes may take that long: their senders still wait for those that were lost.
constexpr Duration kLeadersKnownAfter = 2s;
// No branch is waited for any longer. A standby still has its say: a home needs its permission.
constexpr Duration kCompareFor = 10s;

// Whether the branch has anything from this home that the home lacks.
bool is_ahead(const partition::BranchStatus& branch, const partition::Record& home) {
    // Only this home has stamped above `after`, even if it has forgotten that it was the home.
    const Hlc own = std::max(home.seen.newest(), home.state.after);
    // A branch that has followed another home is ahead only if this one has missed a move that the
    // directory knows. Otherwise the directory has forgotten that other reign (decision 67).
    const bool compares_tips = branch.taken > 0 || home.state.after > home.reigns.last().above;
    return branch.expects > home.mark.at.index ||
           (compares_tips && partition::Tip{branch.reign, branch.newest} > home.tip()) ||
           (branch.taken > 0 && branch.newest > own);
}

}  // namespace

HistoryCheck::HistoryCheck(const Parts& parts) : parts_(parts) {
    if (!parts_.host.groups().empty()) {
        started_ = parts_.world.mono_now();
    }
    parts_.partitions.standbys.set_history([this](GroupId home) { return of(home); });
}

void HistoryCheck::tick() {
    // The silence of a branch means nothing while this node hears no other.
    const bool is_deaf =
        started_ && agreed_.empty() && parts_.leader_of(directory::kDirectoryGroup) == NodeId{};
    if (is_deaf || (started_ && parts_.clock.asks())) {
        started_ = parts_.world.mono_now();
    } else if (started_ && parts_.world.mono_now() - *started_ > kCompareFor) {
        started_.reset();
        agreed_.clear();
    }
    std::erase_if(outdated_, [this](const auto& home) {
        const partition::StoreMachine* const machine = parts_.store.find(home.first);
        return machine == nullptr || !machine->now().state.is_home();
    });
}

bool HistoryCheck::agrees(GroupId home, GroupId branch, const partition::BranchStatus& standing,
                          std::optional<Hlc> last) {
    // A new leader can compare only after it has applied all that earlier leaders may have sent.
    const auto leading = parts_.partitions.replicas.lead_now(home);
    // A late receipt may come when the partition has become active, and has forgotten its reigns.
    if (!leading || !parts_.store.find(home)->now().state.is_sole_home() ||
        of(home) == History::kOutdated) {
        return false;
    }
    const partition::Record& record = parts_.store.find(home)->now();
    const bool differs = standing.differs || (last && *last != standing.newest);
    if ((differs || is_ahead(standing, record)) && !MUTANT(replication_trusts_an_old_disk)) {
        // A twin could not take over. It counts as silent, and so the split is given up.
        if (parts_.directory().followers_of(home).contains(branch)) {
            outdated_[home] = (*leading)->tenure.term;
        }
        return false;
    }
    if (started_) {
        agreed_.insert(branch);
    }
    return !standing.differs;
}

History HistoryCheck::of(GroupId home) const {
    if (const auto found = outdated_.find(home); found != outdated_.end()) {
        const multiraft::GroupView* const group = parts_.host.find(home);
        if (group != nullptr && group->core.term() == found->second) {
            return History::kOutdated;
        }
    }
    const bool compares =
        started_ && std::ranges::any_of(parts_.directory().followers_of(home),
                                        [this](GroupId branch) { return awaits(branch); });
    return compares ? History::kComparing : History::kAgreed;
}

bool HistoryCheck::awaits(GroupId branch) const {
    CHECK(started_.has_value());
    const directory::State& directory = parts_.directory();
    return !agreed_.contains(branch) && !directory.is_paused(*directory.find(branch)) &&
           (parts_.leader_of(branch) != NodeId{} ||
            parts_.world.mono_now() - *started_ < kLeadersKnownAfter);
}

}  // namespace distkv::replication
