// What the conditions of the nodes' disks mean for their groups.

#include "control/probes/probes.h"
#include "directory/branch.h"

namespace distkv::control {

void Probes::note_room(NodeId node, Conditions conditions) {
    if (conditions.has(Condition::kDiskLow)) {
        full_.insert(node);
    } else {
        full_.erase(node);
    }
}

bool Probes::has_room(GroupId id, const AddressBook& addresses) const {
    const multiraft::GroupView* const group = host_.find(id);
    if (full_.empty() || group == nullptr) {
        return true;  // As always.
    }
    const auto& voters = group->core.membership().voters;
    const auto full = std::ranges::count_if(voters, [&](const raft::Member& voter) {
        const auto at = addresses.address_of(id, voter.id);
        return at && full_.contains(at->node);
    });
    return 2 * static_cast<std::size_t>(full) < voters.size();
}

bool Probes::can_write(const directory::Branch& branch) const {
    int able_lead = 0;
    bool has_trouble = false;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.votes()) {
            const bool is_troubled = reports(replica.node, Condition::kDiskLow) ||
                                     reports(replica.node, Condition::kDiskHangs);
            has_trouble = has_trouble || is_troubled;
            able_lead += !is_troubled && is_up(replica.node) ? 1 : -1;
        }
    }
    return !directory::has_lost_majority(branch) && (!has_trouble || able_lead > 0);
}

bool Probes::lacks_changes(const directory::State& copy) const {
    return std::ranges::any_of(
        heard_, [&](const auto& at) { return at.second.revision > copy.revision(); });
}

bool Probes::is_left_behind(const directory::State& copy) const {
    return conditions_.has(Condition::kDiskFull) && lacks_changes(copy);
}

}  // namespace distkv::control
