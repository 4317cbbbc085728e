// The steps that balance a board, in this order. Each preserves what the earlier ones achieved, and
// moves nothing needlessly.
#pragma once

#include "placement/board.h"

namespace distkv::placement {

// Gives each partition its wanted number of replicas on serving nodes, and removes surplus ones.
// Where there is a choice, the ring decides among the nodes that still lack replicas.
void fill(Board& board);

// Moves replicas between racks where a partition is not spread as it should be.
void spread_over_racks(Board& board);

// Moves replicas from nodes that have more than their share, rounded up, and to nodes that have
// less than theirs, rounded down: first in each keyspace, then over all of them.
void balance(Board& board);

}  // namespace distkv::placement
