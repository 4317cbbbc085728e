// One state of a buffer, laid over what lies below it; internal to this module. What lies below may
// or may not have taken the buffer's changes: the result is the same.
#pragma once

#include "storage/engine.h"
#include "write_buffer/buffer.h"

namespace distkv::write_buffer {

struct Layer {
    std::shared_ptr<Buffer> buffer;
    Buffer::Count count = 0;

    // Nothing: the layer does not say.
    [[nodiscard]] std::optional<storage::Lookup> get(ByteView key) const;

    // `below` walks that range, which the buffer was asked about: Buffer::touches().
    [[nodiscard]] std::unique_ptr<storage::Cursor> over(std::unique_ptr<storage::Cursor> below,
                                                        storage::Range range) const;
};

}  // namespace distkv::write_buffer
