// The real machine as a world::World, on Linux. `sim` is its simulated counterpart, so this is the
// part of a node that the simulator does not test. It is kept thin, and tested with real sockets
// and files.
//
// A node has one thread for each reactor. That thread never blocks except in epoll. Calls that can
// block, such as reads, syncs and lookups of names, run on worker threads. Threads reach a reactor
// only through its mailbox, so its tasks need no locks. A reactor works in *passes*: it runs what
// has arrived, and sends what its tasks have queued at the end, so that many requests share one
// system call. docs/decisions/0003-epoll.md has the measurements.
//
// After a failed sync, Linux may drop the dirty pages and report the next sync as a success. So a
// file whose sync has failed stays broken (disk.h).
//
//   node.h                    makes, starts and stops the reactors of a node; start here
//   reactor.h                 one event loop
//   poller.h, fd.h            epoll and the timers of connections; descriptors
//   mailbox.h, worker.h       work from other threads, and threads for blocking calls
//   disk.h                    files
//   endpoint.h                sockets and their addresses
//   peers/network.h           frames between nodes, over TCP
//   streams.h, stream.h       connections with clients
//   tls/tls.h                 TLS for both, and certificates
//   clock_sources.h, child.h  what the machine knows of its clock's error; running other programs
#pragma once
