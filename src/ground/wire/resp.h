// RESP, the protocol of Redis clients. The parts:
//   resp_request.h   decodes what clients ask (a server's side)
//   resp_writer.h    encodes what is answered, in either version
//   resp_reply.h     decodes what is answered (a client's side)
// All are pure: the owner of a connection feeds in what it reads, and sends what these write.
#pragma once

#include <cstring>

#include "base/prelude.h"

namespace distkv::wire {

// The protocol version of a client: 2 until it sends HELLO 3.
enum class RespVersion : std::uint8_t { k2 = 2, k3 = 3 };

// A request as a client encodes it: an array of bulk strings.
void append_resp_request(Bytes& out, std::span<const ByteView> arguments);
inline void append_resp_command(Bytes& out, std::span<const Bytes> words) {
    append_resp_request(out, std::vector<ByteView>(words.begin(), words.end()));
}

// The lines that RESP is made of: "$5\r\n", "*2\r\n", ":-7\r\n". Shared by both decoders.
//
// The result depends on the bytes alone, never on how they arrive: a line is not judged before it
// is complete.

inline constexpr std::size_t kEndBytes = 2;  // CR LF

enum class RespLine : std::uint8_t {
    kWhole,
    kNothingYet,
    kTooLong,    // No end within `bytes_max`.
    kBareReturn  // A CR that no LF follows.
};

// Sets `line` to the first line of `bytes`, without its ending, and `next` to the start of the
// following one. The first `searched` bytes are known to hold no CR.
inline RespLine take_resp_line(ByteView bytes, std::size_t bytes_max, ByteView& line,
                               std::size_t& next, std::size_t searched = 0) {
    const std::size_t end = std::min(bytes.size(), bytes_max);
    const void* found =
        searched < end ? std::memchr(bytes.data() + searched, '\r', end - searched) : nullptr;
    if (found == nullptr) {
        return bytes.size() < bytes_max ? RespLine::kNothingYet : RespLine::kTooLong;
    }
    const std::size_t length = static_cast<const char*>(found) - bytes.data();
    if (length + 1 == bytes.size()) {
        return RespLine::kNothingYet;
    }
    if (bytes[length + 1] != '\n') {
        return RespLine::kBareReturn;
    }
    line = bytes.substr(0, length);
    next = length + 2;
    return RespLine::kWhole;
}

// Accepts only the canonical form: no plus, no leading zeros, no "-0", 64 bits.
std::optional<std::int64_t> parse_resp_integer(ByteView text);

}  // namespace distkv::wire
