// The storage engine on RocksDB, a log-structured merge tree. It implements storage/engine.h for
// real nodes; the simulator uses `memory_engine` instead.
//
// RocksDB blocks its caller whenever it needs the disk, and a reactor must never block. So each
// read on the reactor is restricted to memory, and answers "would block" if that is not enough. The
// caller then asks for a prefetch, which makes the same read on another thread and pins the blocks
// that it has loaded. Writes refuse to wait for a stall in the same way.
//
// Invariants:
//
//   * RocksDB's write-ahead log is off, since the Raft log serves as one. A database has a single
//     column family, so a flush makes a prefix of the batches durable, and a crash goes back to
//     such a prefix.
//   * Work on another thread shares the ownership of the database, so cancelling its task is safe.
//   * No type of RocksDB appears in a header that another module includes.
//
// The files, in reading order:
//
//     rocks_engine.h    opens the engine; rocks_engine.cc has its reads, writes and cursors
//     rocks_store.h     the database: our settings, background errors, its log and its filters
//     bring_in.h        prefetches, and the pins that keep their blocks in memory
//     table_files.h     lets the reactor read what the kernel's page cache has
//     watched_cache.h   notices a missed block that RocksDB does not report
//     memtable.h        a faster skip list than that of Debian's build
//     rocks_inspect.cc  verifies and describes a database that is not open
//
// Decision 5 has the settings, and their measurements.
#pragma once
