#include "control/audit/checksum_verdict.h"

#include "directory/branch.h"

namespace distkv::control {

ChecksumVerdict verdict_of(const Sums& sums, std::size_t voters) {
    CHECK(!sums.empty());
    // Counts the sums equal to this one; 0 if it is certainly damaged.
    const auto agree_with = [&sums](const partition::Sum& one) {
        return one.is_sound()
                   ? std::ranges::count_if(sums, [&](const auto& at) { return at.second == one; })
                   : 0;
    };
    const auto most =
        std::ranges::max_element(sums, {}, [&](const auto& at) { return agree_with(at.second); });
    const auto agree = static_cast<std::size_t>(agree_with(most->second));
    return {
        .right = most->second, .all_agree = agree == sums.size(), .is_decided = 2 * agree > voters};
}

std::size_t voters_of(const directory::Branch& branch) {
    const auto voting =
        std::ranges::count_if(branch.replicas, [](const auto& at) { return at.second.votes(); });
    return std::max(directory::wanted_voters(branch), static_cast<std::size_t>(voting));
}

std::set<raft::ReplicaId> dispensable_of(directory::Branch branch, const Sums& sums,
                                         const std::set<raft::ReplicaId>& may_lead) {
    const ChecksumVerdict verdict = verdict_of(sums, voters_of(branch));
    const auto can_mend = [&](const auto& at) {
        return at.second.is_sound() && may_lead.contains(at.first);
    };
    if (!verdict.is_decided &&
        (directory::is_changing(branch) || std::ranges::none_of(sums, can_mend))) {
        return {};
    }
    // This copy of the branch shows what would be left. A voter without a sum may be dead.
    for (auto& [id, replica] : branch.replicas) {
        replica.lost = replica.lost || (replica.votes() && !sums.contains(id));
    }
    std::set<raft::ReplicaId> dispensable;
    for (auto& [id, replica] : branch.replicas) {
        const auto sum = sums.find(id);
        if (sum == sums.end() || replica.lost) {
            continue;
        }
        const bool is_wrong = verdict.is_decided ? sum->second != verdict.right
                                                 : !sum->second.is_sound() && dispensable.empty();
        replica.lost = is_wrong;
        if (is_wrong && directory::has_lost_majority(branch)) {
            replica.lost = false;
        } else if (is_wrong) {
            dispensable.insert(id);
        }
    }
    return dispensable;
}

bool is_settled(const Sums& sums, std::size_t voters) {
    if (sums.size() < 2) {
        return false;
    }
    const ChecksumVerdict verdict = verdict_of(sums, voters);
    return !verdict.all_agree && verdict.is_decided;
}

}  // namespace distkv::control
