// The other modules are parts that know only what they are given. This module builds a node of
// them, connects them, starts them in an order in which each finds what it needs, and stops them
// without failing the requests of clients. It does that for any world::World, so the simulator runs
// the same assembly as a real machine, as in FoundationDB.
//
// A node has one or more reactors, which share nothing but messages and a few counters, as in
// Seastar. Each builds its own storage, replicas, coordinator and RESP listeners. The first reactor
// also runs the directory's replica, the probes and HTTP.
//
// Two rules make this safe without shared ownership. The parts are members and local variables,
// declared in the order in which they are needed, so each outlives all that refer to it. And
// background tasks belong to scopes that are declared after the parts that they use, so they are
// cancelled first.
//
// Beside the assembly, the module has the work that needs many parts of a node at once, and so fits
// into no lower layer. Such code takes a node::Running.
//
// The files, in reading order:
//
//     assembly.h     the options, the order of the start and of the stop
//     assembly/      the parts of each reactor, their folders, and when a node is ready
//     clients/       implements service::Cluster; moves clients away; resumes sagas
//     settings/      the table of a node's settings, and its file
//     joining/       the identity of a node, and how it joins a cluster
//     secrets/       keeps certificates and keys in line with the directory
//     access/        keeps the users and the audit log on the disk
//     recovery/      starts a cluster again that has lost the majority of its directory
//     views/         builds views and indexes, and fills them from feeds
//     places/        confirms pins, opens child keyspaces, and moves homes by schedule or load
//     explain/       records the steps of requests, and puts them in words
//     vitals/        samples and events for operators; node_metrics.h has the metrics
//     room.h, hang_watch.h, staleness.h   watch for a full or hanging disk, and stale copies
#pragma once
