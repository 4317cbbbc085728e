#include "commands/replies.h"

#include "base/limits.h"
#include "commands/words.h"

namespace distkv::commands {

base::Result<void> say_bulk(wire::RespWriter& out, base::ByteView bytes) {
    out.bulk(bytes);
    if (out.bytes() > base::limits::kValueBytesMax) {
        return refuse("ERR the reply is too long");
    }
    return {};
}

base::Result<void> say_bulk_or_null(wire::RespWriter& out, const model::MaybeBytes& bytes) {
    if (bytes) {
        return say_bulk(out, *bytes);
    }
    out.null();
    return {};
}

base::Result<void> say_bulks(wire::RespWriter& out, std::span<const base::Bytes> items) {
    for (const base::Bytes& item : items) {
        TRY(say_bulk(out, item));
    }
    return {};
}

}  // namespace distkv::commands
