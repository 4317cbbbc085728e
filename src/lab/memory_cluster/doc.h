// A fake service::Cluster for the tests of `resp` and `http`. It evaluates operations with the real
// `commands`, so answers are the true ones, but it has no replicas, logs or network. A test sets
// the delays and failures that it wants to see.
//
//   memory_cluster.h  the cluster
//   memory_regions.h  three regions, whose state a test sets
#pragma once
