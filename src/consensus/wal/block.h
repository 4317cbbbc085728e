// A block, from when it is built until it is durable or taken back. Private to the log.
#pragma once

#include "wal/log.h"

namespace distkv::wal {

struct Log::Block {
    Location at;
    std::size_t size = 0;
    Bytes bytes;  // Emptied once they are handed to the disk.
    std::vector<Location> places;
    Summary summary_before;     // Restored if the block is taken back.
    bool zeros_behind = false;  // Also write zeros behind it, for later small blocks.
};

}  // namespace distkv::wal
