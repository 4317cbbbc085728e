// When nodes come and go, the replicas and leaders of a region must be spread over them again: by
// their weights, with the replicas of one partition in different racks, and with few moves, since
// each move copies a partition. This module plans those moves. It is pure, and `control` carries
// them out.
//
// Hashing alone, as in Dynamo, balances badly with few partitions, and knows nothing of where the
// replicas are now. So a plan starts from the present placement. It first computes each node's
// *share* of each keyspace, as a fraction. Then it moves replicas only from nodes above their
// share, rounded up, or to nodes below their share, rounded down. If no single move helps, it looks
// for a shortest path of moves, like an augmenting path in a flow network. Consistent hashing only
// breaks ties (decision 12).
//
//   - A plan depends only on the sets in its input, and not on their order. So a new leader of the
//     directory goes on with the same plan.
//   - Once all moves of a plan are made, the next plan is empty. So the cluster comes to rest.
//   - A move adds a replica before it removes one.
//   - The number of replicas comes before racks, and racks come before balance.
//
// The files, in reading order:
//
//     cluster.h    the input: members, and where the replicas are
//     planner.h    plans the moves of replicas
//     share.h      how many replicas each node should have
//     board.h      the working copies of a plan, and its steps: fill.cc, then balance.cc
//     path.h       finds a path of moves
//     ring.h       the hash ring that breaks ties
//     leaders.h    plans the transfers of leaders, and finds hot partitions
#pragma once
