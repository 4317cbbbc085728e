// Operators create keyspaces, add nodes, fail regions over, and ask whether all is well. They do it
// through HTTP, at any node, and the program `distkv` and the console are clients like any other.
//
// Each operation is one row with two structs, its request and its answer. The server's route, its
// entry in the OpenAPI document and the program's call are all made from that row, so a client and
// a server of the same release cannot disagree about it.
//
// The module keeps no state of the cluster. As with Kubernetes, an operator changes what is wanted:
// a handler turns the request into commands for the directory, and the module control then makes
// the cluster follow. So the answer to a change does not say that it is in force everywhere; the
// operation listPending says what is still missing. Before it decides on such commands, a handler
// catches up with the directory and checks that the caller still has its rights, because this node
// may have been cut off (routes/routes.h).
//
// A question is answered from this node's copy of the directory, and from what the other nodes
// report within a short time. A node that does not answer is left out or named, and does not fail
// the question: operators need answers most when nodes are down. The judgements, such as the
// verdict of `cluster status`, are functions of those inputs that do not wait, so they are tested
// without a cluster.
//
// The files, in reading order:
//
//     api/operation.h        how an operation is declared; the other files of api/ have the rows
//     routes/                the handlers, in a file for each family of operations
//     keyspaces/settings.h   the table of a keyspace's settings; plan.h makes commands of them
//     status/region_watch.h  asks all nodes and reactors; each answers from own_facts.h, ledger.h
//                            or comparisons.h. The rest of status/ judges the answers
//     secrets/trust.h        whom the nodes trust
//     http_call.h, calls.h   the client's side: one request, and the calls that move keys in or out
#pragma once
