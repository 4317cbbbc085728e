#include "commands/replies.h"

#include "commands/words.h"

namespace distkv::commands {

Result<void> say_bulk(wire::RespWriter& out, ByteView bytes) {
    out.bulk(bytes);
    if (out.bytes() > base::limits::kValueBytesMax) {
        return refuse("ERR the reply is too long");
    }
    return {};
}

Result<void> say_bulk_or_null(wire::RespWriter& out, const model::MaybeBytes& bytes) {
    if (bytes) {
        return say_bulk(out, *bytes);
    }
    out.null();
    return {};
}

Result<void> say_bulks(wire::RespWriter& out, std::span<const Bytes> items) {
    for (const Bytes& item : items) {
        TRY(say_bulk(out, item));
    }
    return {};
}

Result<ByteView> bytes_in(const model::OpReply& reply) {
    if (const auto* const refusal = std::get_if<Error>(&reply.answer)) {
        return std::unexpected(*refusal);
    }
    const auto* const bytes = std::get_if<model::MaybeBytes>(&reply.answer);
    return bytes != nullptr && *bytes ? ByteView(**bytes) : ByteView();
}

Result<ByteView> bulk_in(const model::OpReply& reply) {
    ByteView bytes = TRY(bytes_in(reply));
    bytes.remove_prefix(bytes.find('\n') + 1);
    return bytes.substr(0, bytes.size() - 2);
}

}  // namespace distkv::commands
