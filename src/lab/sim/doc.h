// The simulated planet: machines, clocks, disks and links behind world::World, in one thread and in
// virtual time. The idea is FoundationDB's (Zhou et al., 2021).
//
// A seed decides everything, so the same seed gives the same run, and a failing seed is a complete
// bug report. Each event is folded into a trace hash, which shows whether two runs were the same.
// The simulated hardware keeps the promises of `world` and nothing more. Each seed switches on a
// random subset of the faults (swarm testing; Groce et al., 2012), because one fault that always
// fires first can hide the bugs behind another.
//
//   planet.h, event_queue.h  a whole run, and the queue that moves its time
//   node.h, reactor.h        a machine, and the world that its tasks see
//   clock.h, disk.h          clocks that drift and jump; disks that lose what was not synced
//   fabric.h                 frames between nodes
//   streams.h, exchange.h, pipe.h
//                            connections of clients
//   faults.h, weather.h, nemesis.h
//                            all kinds of fault, those of this seed, and what causes them
//   trace.h, report.h        the hash of a run, and what it has shown
//   one_node.h               a world without faults, for unit tests
#pragma once
