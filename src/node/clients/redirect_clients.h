// Makes clients connect again: to other nodes before this one goes (resp/events/departure.h), and
// after a keyspace has been renamed.
#pragma once

#include "node/assembly.h"

namespace distkv::node {

// Runs as long as the node does. A drained node leaves permanently, so its clients are sent to the
// nearest other region if their own region has no other node.
Task<void> redirect_clients_when_drained(Running& running);

// Returns when the clients have moved, or after two seconds. They are sent only to nodes of the
// same region, because they would not return from another region when this node has restarted.
Task<void> redirect_clients_before_stop(Running& running);

// Closes the connections that have used a keyspace when that is renamed, since their rights are
// judged by the name that they have selected. Runs until it is cancelled.
Task<void> follow_renames(Running& running);

}  // namespace distkv::node
