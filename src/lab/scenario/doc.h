// Puts real code of the server on the simulated planet, and runs it from a seed to a report. There
// are three harnesses, each with more of the server than the one before. A small one runs more
// seeds in a minute, and its failures are easier to read.
//
//   raft/run.h       Raft groups with real logs, checked after every event
//   partition/run.h  partitions on the versioned store, with clients that retry
//   cluster/run.h    whole nodes, with the clients, faults and checkers of `workloads`
//
// Random runs seldom reach a situation that takes five particular steps. The tests in nodes/,
// regions/ and failover/ stage such situations on whole nodes.
#pragma once
