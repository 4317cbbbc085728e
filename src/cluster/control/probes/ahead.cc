// Finds stamps that a wrong clock has left ahead of the time, so that they do not spread
// (decision 61).

#include "control/probes/probes.h"

namespace distkv::control {

// A branch that follows has only the stamps of its home, which reports them.
StampsAhead Probes::find_ahead() const {
    clock::DurableClock& clock = partitions_.replicas.clock();
    if (clock.asks() || clock.lags()) {
        return {};
    }
    const Hlc limit = Hlc::at(clock.stamping_wall()).ahead_by(clock::kAheadFrom);
    StampsAhead found{.of_clock = clock.last() > limit ? clock.last() : Hlc{}};
    for (const auto& [group, rate] : led_here_) {
        const auto here = partitions_.replicas.here(group);
        if (!here || !here->machine.now().state.is_home()) {
            continue;
        }
        const partition::Record& record = here->machine.now();
        const Hlc reached =
            std::max({record.seen.newest(), record.state.after, here->group.core.stamp_floor(),
                      here->group.core.ceiling(), partitions_.replicas.ahead_until(group)});
        if (reached > limit) {
            found.join({.group = group, .of_group = reached});
        }
    }
    return found;
}

StampsAhead Probes::stamps_ahead_on(NodeId node) const {
    if (node == here()) {
        return ahead_;
    }
    return is_up(node) ? heard_.at(node).ahead : StampsAhead{};
}

bool Probes::runs_ahead(NodeId node) const {
    const auto is_ahead = [this](NodeId one) { return conditions_of(one).has(Condition::kAhead); };
    return is_ahead(node) &&
           !(is_ahead(here()) && std::ranges::all_of(addresses_.others(), is_ahead));
}

bool Probes::runs_ahead(const directory::Branch& branch) const {
    bool has_such_voter = false;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.votes() && runs_ahead(replica.node)) {
            has_such_voter = true;
        } else if (replica.votes() && is_up(replica.node)) {
            return false;
        }
    }
    return has_such_voter;
}

bool Probes::is_fit_to_lead(const directory::State& state, NodeId node) const {
    const directory::Member* const member = state.find(node);
    return member != nullptr && member->state == directory::MemberState::kServing &&
           !conditions_of(node).bar_leading() && !clocks_.off().contains(node);
}

bool Probes::has_other_leader(const directory::State& state, GroupId group) const {
    const auto is_fit = [&](const auto& at) {
        const NodeId node = at.second.node;
        const bool may_be_up = is_up(node) || silence_of(node) == Duration::zero();
        return node != here() && at.second.votes() && at.second.is_wanted() && may_be_up &&
               is_fit_to_lead(state, node);
    };
    const directory::Branch* const branch = state.find(group);
    return branch != nullptr && std::ranges::any_of(branch->replicas, is_fit);
}

}  // namespace distkv::control
