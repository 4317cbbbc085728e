// A write buffer in front of a storage engine. Inserting a row into RocksDB's memtable costs a
// search in a skip list, and the reactor would pay that for every write. But the Raft log has made
// the write durable already, so nothing has to reach the engine soon.
//
// So apply() only appends the rows to a buffer, and notes them in a hash table. A full buffer is
// sorted and written by another thread while a second one fills. This is one more level of a
// log-structured merge tree (O'Neil et al., 1996), above the memtable. Rows are put in order for a
// reader only when it asks for their range.
//
// Invariants:
//
//   * A buffer reaches the engine below as one batch, and buffers go in their order. So a crash
//     leaves a prefix of the batches, as storage/engine.h promises.
//   * A buffer only grows. So a buffer and a count of its changes name one state for ever, and a
//     snapshot copies nothing.
//   * Laying a buffer over the engine gives the same result whether or not the engine has taken
//     that buffer yet. So readers need not know how far the other thread has come.
//
// buffered_engine.h is the engine that others see. buffer.h has a buffer, and the cursor that
// merges it with what lies below.
#pragma once
