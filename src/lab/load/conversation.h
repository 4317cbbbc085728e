// The protocol of one connection, without the connection: bytes to send are appended to a buffer,
// and bytes that came are parsed. Each measured protocol has one implementation. Everything else,
// above all the timing, is the same for all protocols.
#pragma once

#include "base/prelude.h"

namespace distkv::load {

// A small number that matches an answer to its request. It is reused after the answer.
using Ticket = std::uint32_t;

struct Request {
    enum class Verb : std::uint8_t { kGet, kSet };
    Verb verb;
    ByteView key;
    ByteView value;  // Of kSet.
};

struct Answer {
    enum class Kind : std::uint8_t {
        kDone,
        kNothing,  // There is no such key.
        kError,
    };
    Ticket ticket;
    Kind kind;
    ByteView error;  // The server's text. Valid until the next call.
};

class Conversation {
public:
    Conversation() = default;
    virtual ~Conversation() = default;
    Conversation(const Conversation&) = delete;
    Conversation& operator=(const Conversation&) = delete;

    // Appends the first bytes of a new connection.
    virtual void begin(Bytes& out) = 0;

    virtual void ask(const Request& request, Ticket ticket, Bytes& out) = 0;

    // Consumes bytes from the front of `in` and returns the next answer. Returns nullopt if `in` is
    // empty and more bytes are needed. The protocol's own replies, such as to a ping, go to `out`.
    // After an error the connection is useless.
    virtual Result<std::optional<Answer>> hear(ByteView& in, Bytes& out) = 0;
};

}  // namespace distkv::load
