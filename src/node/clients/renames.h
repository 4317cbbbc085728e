// What a reactor does when a keyspace has been renamed.
#pragma once

#include "node/assembly.h"

namespace distkv::node {

// Closes the connections that have used the keyspace, since their rights are judged by the name
// that they have selected. Runs until it is cancelled.
Task<void> follow_renames(Running& running);

}  // namespace distkv::node
