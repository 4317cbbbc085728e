#include "control/audit/checksum_verdict.h"

#include <algorithm>

#include "base/check.h"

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

raft::ReplicaId dispensable_of(const Sums& sums, std::size_t voters) {
    const auto is_sound = [](const auto& at) { return at.second.is_sound(); };
    const auto damaged = std::ranges::find_if_not(sums, is_sound);
    const bool may_go = damaged != sums.end() && 2 * (sums.size() - 1) > voters &&
                        std::ranges::any_of(sums, is_sound);
    return may_go ? damaged->first : raft::kNobody;
}

bool is_settled(const Sums& sums, std::size_t voters) {
    if (sums.size() < 2) {
        return false;
    }
    const ChecksumVerdict verdict = verdict_of(sums, voters);
    return !verdict.all_agree && verdict.is_decided;
}

}  // namespace distkv::control
