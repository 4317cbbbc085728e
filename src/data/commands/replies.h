// Writes replies with many items. A few words can ask for one large value a million times, so the
// length of a reply is checked while it grows.
#pragma once

#include "model/op.h"
#include "wire/resp/resp_writer.h"

namespace distkv::commands {

// These return kInvalid when the reply has become too long.
Result<void> say_bulk(wire::RespWriter& out, ByteView bytes);
Result<void> say_bulk_or_null(wire::RespWriter& out, const model::MaybeBytes& bytes);
Result<void> say_bulks(wire::RespWriter& out, std::span<const Bytes> items);

// For a node that has sent a model::Call itself: what the command has written, or its error. The
// second takes the frame off a bulk string. Both point into the reply.
Result<ByteView> bytes_in(const model::OpReply& reply);
Result<ByteView> bulk_in(const model::OpReply& reply);

}  // namespace distkv::commands
