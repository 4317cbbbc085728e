// RocksDB's warnings and errors, in the file LOG of its directory; internal to this module.
//
// RocksDB's own logger fails an assertion if it writes again after a failed write, and Debian
// builds it with assertions. So a full disk ended the process. This one drops what it cannot write.
#pragma once

#include <rocksdb/env.h>

#include "base/prelude.h"

namespace distkv::rocks_engine {

std::shared_ptr<rocksdb::Logger> make_info_log(const std::string& directory);

}  // namespace distkv::rocks_engine
