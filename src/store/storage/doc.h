// The versioned store: how the cells of keys (module `crdt`) become rows of an ordered key-value
// engine, and how they are found again, as they are now or as they were at an earlier moment.
//
// It is multi-version storage in the manner of Bigtable and CockroachDB. Each version of a cell is
// a row of its own, named by space, slot, key, field and timestamp. The timestamp is inverted, so
// the newest version sorts first: reading the present takes the first row, and reading the past is
// a seek. A write only adds rows, and lists the versions that it supersedes. The partition removes
// those later, when no reader can want them. Only the summary of a key is overwritten in place.
//
// A versioned lookup costs microseconds even in memory. So a buffer pool keeps the newest cells of
// recently used keys, and at a leader also the results of writes that are not applied yet.
//
// Invariants:
//
//   * A change set is computed once, by the leader. Each replica turns it into the same rows, and
//     applying it again changes nothing. That is why the engine needs no log of its own: after a
//     crash, the Raft log is replayed over whatever the engine has kept.
//   * No read waits for the disk. It returns the range of rows that it lacks; the caller has them
//     brought into memory, and tries again.
//   * The applied versions in the pool show what the engine has, because both are updated in one
//     step.
//   * Bytes from a disk or a peer are checked when they are decoded, and give kCorrupt if they are
//     wrong.
//
// The files, in reading order:
//
//     engine.h         the interface of the ordered map below, and its batches
//     version_key.h    the names of rows
//     key_load.h       walks over versions, and loads a key or an element
//     scan.h           pages of keys, and the history of one key
//     change_set.h     what one log entry does to the store, and its encoding
//     trim.h           finds the versions that a write supersedes
//     buffer_pool.h    the cache of cells, and the pending versions of a leader
//     packed_state.h   how the pool lays cells out in memory
//     checksum.h       checksums of the logical content, to compare replicas and regions
//     inspect.h        counts and validates all rows, for an operator
//
// engine_conformance_test.cc holds all engines to the promises of engine.h. See decision 9.
#pragma once
