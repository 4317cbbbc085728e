// RESP, the protocol of Redis clients. The parts:
//   resp_request.h   decodes what clients ask (a server's side)
//   resp_writer.h    encodes what is answered, in either version
//   resp_reply.h     decodes what is answered (a client's side)
// All are pure: the owner of a connection feeds in what it reads, and sends what these write.
#pragma once

#include "base/prelude.h"

namespace distkv::wire {

// The protocol version of a client: 2 until it sends HELLO 3.
enum class RespVersion : std::uint8_t { k2 = 2, k3 = 3 };

// A request as a client encodes it: an array of bulk strings.
void append_resp_request(Bytes& out, std::span<const ByteView> arguments);

}  // namespace distkv::wire
