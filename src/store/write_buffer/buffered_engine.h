// An engine in front of another, which writes late and sorted. The node's log is durable, so
// nothing waits for that.
//
//     apply() --> the buffer that fills --seal()--> the buffer that is written --write()--> below
//
// A buffer is sorted and written off the reactor, as one batch: so a crash still goes back to a
// prefix of the batches. Readers see both buffers laid over the engine below. They never wait for a
// write and never cause one, so writers cannot starve them. A snapshot keeps its buffers alive.
//
// Folded rows (storage/change_set.h) are the exception. They are made and written at once, off the
// reactor, and readers of their keys wait for that. A snapshot from before makes them itself.
//
// A buffer that was refused is kept and tried again. Meanwhile apply() answers with the same error;
// after a mere stall it goes on until the other buffer is at its bound, and then answers kRetry.
#pragma once

#include "storage/engine.h"
#include "world/world.h"

namespace distkv::write_buffer {

struct BufferOptions {
    // A buffer is written when it has grown to this, and within a second anyway. Larger ones are
    // cheaper to write; but a scan of many keys first puts the whole buffer in order.
    std::size_t write_bytes = std::size_t{4} << 20;

    // The bound of the buffer that fills while the other is written; its last batch may exceed it.
    // The thread that writes also waits for flushes, so this is what comes in during one.
    std::size_t bytes_max = std::size_t{32} << 20;

    std::size_t rows_at_once = 8192;  // Making them takes about 3 ms.
};

std::unique_ptr<storage::Engine> add_write_buffer(World& world,
                                                  std::unique_ptr<storage::BulkEngine> below,
                                                  BufferOptions options = {});

}  // namespace distkv::write_buffer
