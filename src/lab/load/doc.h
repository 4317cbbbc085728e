// The load generator of `distkv bench`, for DistKV, Redis and etcd. Only the protocol differs among
// them. Keys, values and timing are the same, so the figures can be compared.
//
// A generator that waits for a stalled server sends fewer requests, and so hides the stall
// (coordinated omission). With a fixed rate, latency here counts from the time at which an
// operation was due. An operation that is never answered counts too. The recipes are those of YCSB
// (Cooper et al., 2010).
//
//   run.h, client.h, link.h     a run, its clients, and their connections
//   recipe.h, workload.h        which operations are sent; zipf.h and permutation.h choose their
//                               keys
//   pace.h, payload.h           when they are due, and their bytes
//   conversation.h              a protocol: resp_conversation.h or etcd_conversation.h
//   resp_skim.h, grpc_client.h  what those two read and write with
//   routes.h, cluster_watch.h, etcd_leader.h
//                               which server gets a key
//   tally.h, latencies.h        the results
#pragma once
