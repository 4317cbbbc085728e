// The memtable, where RocksDB keeps rows that are in no file yet: a skip list. RocksDB has one too,
// but Debian builds it with assertions, which make three of every four comparisons. There a row
// took 15,000 instructions; here it takes 1,400.
//
// One thread writes at a time, so allow_concurrent_memtable_write must be off; others may read
// meanwhile. Rows never move, and are freed only with the whole list.
#pragma once

#include <rocksdb/memtablerep.h>

#include "base/prelude.h"

namespace distkv::rocks_engine {

// For rows in the order of rocksdb::BytewiseComparator().
std::unique_ptr<rocksdb::MemTableRepFactory> make_memtables();

}  // namespace distkv::rocks_engine
