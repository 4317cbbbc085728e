#include "control/probes/address_book.h"

namespace distkv::control {

using world::Address;

std::optional<Address> AddressBook::address_of(GroupId group, raft::ReplicaId replica) const {
    const directory::State& state = copy_.state();
    if (group.value == directory::kDirectoryGroup.value) {
        if (const auto hint = found_.find(replica); hint != found_.end()) {
            const directory::Member* const member = state.find(hint->second);
            if (member != nullptr && member->directory_replica == replica) {
                return world::control_address(hint->second);
            }
        }
        for (const auto& [node, member] : state.contents().members) {
            if (member.directory_replica == replica) {
                found_[replica] = node;
                return world::control_address(node);
            }
        }
        for (const auto& [node, known] : known_) {
            if (known.replica == replica) {
                return world::control_address(node);
            }
        }
        return std::nullopt;
    }
    const directory::Branch* branch = state.find(group);
    if (branch == nullptr) {
        return std::nullopt;
    }
    const auto found = branch->replicas.find(replica);
    return found == branch->replicas.end()
               ? std::nullopt
               : std::optional(Address{found->second.node, found->second.reactor});
}

bool AddressBook::is_removed(NodeId node) const {
    const directory::Member* member = copy_.state().find(node);
    return member != nullptr && member->is_removed();
}

std::vector<Seat> AddressBook::seats() const {
    std::vector<Seat> seats;
    for (const auto& [node, known] : known_) {
        if (!is_removed(node)) {
            seats.push_back({node, known.replica, known.endpoint, known.said});
        }
    }
    return seats;
}

std::vector<Seat> AddressBook::urgent_seats(const std::vector<NodeId>& voters) const {
    std::vector<Seat> seats;
    for (const auto& [node, known] : known_) {
        const directory::Member* const member = copy_.state().find(node);
        const bool is_news =
            member == nullptr || (!member->is_removed() && known.said > member->said);
        if (is_news || node == world_.node() || std::ranges::binary_search(voters, node)) {
            seats.push_back({node, known.replica, known.endpoint, known.said});
        }
    }
    return seats;
}

std::vector<NodeId> AddressBook::others() const {
    std::set<NodeId> nodes;
    for (const auto& [node, known] : known_) {
        if (!is_removed(node)) {
            nodes.insert(node);
        }
    }
    for (const auto& [node, member] : copy_.state().contents().members) {
        if (!member.is_removed()) {
            nodes.insert(node);
        }
    }
    nodes.erase(world_.node());
    return {nodes.begin(), nodes.end()};
}

void AddressBook::learn(const std::vector<Seat>& seats) {
    for (const Seat& seat : seats) {
        if (!is_removed(seat.node)) {
            learn(seat);
        }
    }
}

void AddressBook::learn(const Seat& seat) {
    Known& known = known_[seat.node];
    known.replica = std::max(known.replica, seat.replica);
    // Ignore a seat without an endpoint, or one that is not newer than the known one.
    if (seat.endpoint.empty() || (!known.endpoint.empty() && seat.said <= known.said)) {
        return;
    }
    known.said = seat.said;
    known.otherwise.clear();
    ++revision_;
    if (known.endpoint != seat.endpoint) {
        known.endpoint = seat.endpoint;
        introduce(seat.node, seat.endpoint);
    }
}

void AddressBook::learn_from_copy() {
    const auto now = [this] {
        return std::array{copy_.life(), copy_.state().revision(), revision_};
    };
    if (learnt_at_ != now()) {
        learn_members();
        learnt_at_ = now();
    }
    try_otherwise();
}

void AddressBook::learn_members() {
    found_.clear();
    for (const auto& [node, member] : copy_.state().contents().members) {
        if (member.is_removed()) {
            known_.erase(node);
            continue;
        }
        // An endpoint saved before this start may be newer or older than the one in the copy. Both
        // are tried in turn, until there is news of the node.
        if (const auto noted = known_.find(node);
            noted != known_.end() && noted->second.said == Hlc{}) {
            noted->second.said = member.said;
            if (noted->second.endpoint != member.info.endpoints.peer) {
                noted->second.otherwise = member.info.endpoints.peer;
            }
        }
        learn({node, member.directory_replica, member.info.endpoints.peer, member.said});
    }
}

void AddressBook::try_otherwise() {
    constexpr std::uint64_t kLooks = 8;  // Two seconds.
    if (++looks_ % kLooks != 0) {
        return;
    }
    for (auto& [node, known] : known_) {
        if (!known.otherwise.empty()) {
            std::swap(known.endpoint, known.otherwise);
            introduce(node, known.endpoint);
        }
    }
}

void AddressBook::introduce(NodeId node, const std::string& endpoint) {
    CHECK(!endpoint.empty());
    if (node == world_.node()) {
        return;
    }
    if (const auto done = world_.network().introduce(world::control_address(node), endpoint);
        !done) {
        world_.log().warn("peer_address_rejected", {{"node", node}, {"why", done.error().detail}});
    }
}

}  // namespace distkv::control
