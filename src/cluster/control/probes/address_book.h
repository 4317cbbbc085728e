// Where replicas live, according to the directory's copy and to other nodes. A node that has just
// joined, or was away while others joined, must be able to answer a leader that its copy does not
// know; otherwise the copy would never catch up. Nodes also change addresses. The directory cannot
// record that while a majority of its voters cannot connect, so nodes gossip it (address_gossip.h).
//
// A node's latest statement about itself wins, whichever node passes it on.
#pragma once

#include "control/directory_copy.h"
#include "control/question.h"
#include "world/network.h"

namespace distkv::control {

class AddressBook {
public:
    AddressBook(World& world, const DirectoryCopy& copy) : world_(world), copy_(copy) {}

    // Returns nullopt if the replica is not known (yet).
    [[nodiscard]] std::optional<world::Address> address_of(GroupId group,
                                                           raft::ReplicaId replica) const;

    // Returns the seats of all known nodes that are not removed, including this one.
    [[nodiscard]] std::vector<Seat> seats() const;

    // Returns only the seats that a node with an old copy needs to catch up, those of the
    // directory's voters, and those that the directory does not have.
    [[nodiscard]] std::vector<Seat> urgent_seats(const std::vector<NodeId>& voters) const;

    // Returns all other known nodes that are not removed, ascending.
    [[nodiscard]] std::vector<NodeId> others() const;

    // Takes seats from another node, or those that this one saved before a restart.
    void learn(const std::vector<Seat>& seats);

    // Takes the addresses from the copy, and forgets removed nodes.
    void learn_from_copy();

    // Changes whenever there is news.
    [[nodiscard]] std::uint64_t revision() const { return revision_; }
    [[nodiscard]] const directory::State& state() const { return copy_.state(); }

private:
    struct Known {
        raft::ReplicaId replica;  // Its replica of the directory's group.
        std::string endpoint;
        Hlc said;
        std::string otherwise;  // An alternative endpoint: see learn_from_copy().
    };

    void learn(const Seat& seat);
    void learn_members();
    void try_otherwise();
    [[nodiscard]] bool is_removed(NodeId node) const;
    void introduce(NodeId node, const std::string& endpoint);

    World& world_;
    const DirectoryCopy& copy_;
    std::map<NodeId, Known> known_;
    std::uint64_t revision_ = 1;
    std::uint64_t looks_ = 0;
    std::array<std::uint64_t, 3> learnt_at_{};  // The copy's life and revision, and revision_.
    mutable std::map<raft::ReplicaId, NodeId> found_;  // Hints for the directory's group.
};

}  // namespace distkv::control
