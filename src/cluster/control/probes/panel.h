// In a large cluster a node probes only its *panel*, and hears of the rest from the directory's
// voters (hearsay.h). The panel has:
//
//   - the voters, which have all nodes on theirs, since any of them may come to lead;
//   - the nodes that share a group with it, whose disks and clocks concern its replicas;
//   - the three nodes before it and the three after it in its region, in a ring by their ids.
//
// Two nodes are on each other's panel, or neither is. The panel follows from the directory alone,
// never from who answers. Otherwise two wrong clocks that hear only each other would be a majority.
#pragma once

#include "control/probes/address_book.h"
#include "directory/state.h"

namespace distkv::control {

struct Panel {
    std::vector<NodeId> members;  // Ascending, without the node itself.
    std::vector<NodeId> voters;   // Likewise.
    bool is_of_a_voter = false;
};

// `group` is the directory's own membership: voters count from when they are wanted until they
// have left. Returns nullopt in a small cluster, where every node probes all others.
std::optional<Panel> panel_of(const directory::State& state, const raft::Membership& group,
                              NodeId node);

// Returns the panel's members, or all other nodes if there is no panel. A node that joins a large
// cluster knows all addresses before it has the directory, and makes do with a sample until then.
std::vector<NodeId> nodes_to_watch(const std::optional<Panel>& panel, const AddressBook& addresses);

}  // namespace distkv::control
