// A storage::Engine for the simulator. RocksDB has threads and files of its own, so a run with it
// could not be replayed. This engine keeps its rows in memory, and makes them durable on the
// world's disk, where the simulator's crashes and damage reach them. It can also pretend that a
// read would block, so that simulated runs take the paths for a slow disk.
//
//   memory_engine.h   the engine, its files, and what is durable when
//   memory_table.h    an ordered map with snapshots
//   memory_journal.h  the records in its files
//   warm_ranges.h     the ranges in which no read pretends to block
#pragma once
