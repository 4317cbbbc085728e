// The clients, faults and checkers of a simulated run of whole nodes. As in FoundationDB's
// simulator, each is a *workload* of one file. Workloads do not know each other, so a seed can
// combine features that no author of a test has thought of together.
//
// A workload outlives the crashes of the machines that it runs on, and may look at the true state
// of every node. Planted bugs (base/mutant.h) show that the checkers notice what they should.
//
//   workload.h, registry.cc  what a workload is, and the list of all
//   testbed.h                what they share: machines, running nodes, the report
//   cluster_run.h, layout.h  the options of a run, and the roles of its servers
//   clients/                 use a feature as an application would, and check its answers
//   faults/                  disasters, and what operators do to a cluster
//   checkers/                watch the cluster for broken promises
//   support/                 what several workloads use: a RESP client, histories, models
#pragma once
