// Unary calls of gRPC over one connection, without the connection: bytes to send are appended to a
// buffer, and bytes that came are handed in. libnghttp2 speaks HTTP/2. Any number of calls may be
// in flight, and the server answers them in any order.
#pragma once

#include "base/prelude.h"

struct nghttp2_session;  // NOLINT(readability-identifier-naming): theirs.

namespace distkv::load {

struct GrpcReply {
    std::uint64_t tag = 0;  // As given to call().
    // gRPC's name for the status, such as "UNAVAILABLE". "RESET" if the call ended without one.
    Bytes status = "RESET";
    Bytes message;

    [[nodiscard]] bool is_ok() const { return status == "OK"; }
};

class GrpcClient {
public:
    GrpcClient();
    ~GrpcClient();
    GrpcClient(const GrpcClient&) = delete;
    GrpcClient& operator=(const GrpcClient&) = delete;

    // Starts a call. `method` must outlive the client. Nothing is sent before flush().
    void call(std::string_view method, Bytes message, std::uint64_t tag);

    // Appends all that may be sent now. The rest waits until the server widens its window.
    void flush(Bytes& out);

    // Consumes all of `in`, flushes, and returns the next reply, or nullopt if there is none yet.
    // After an error the connection is useless. Replies that came before the error come first.
    Result<std::optional<GrpcReply>> hear(ByteView& in, Bytes& out);

private:
    struct Callbacks;

    struct Call {
        Bytes request;
        std::size_t sent = 0;  // Bytes of the request.
        GrpcReply reply;
    };

    // Only the first error is kept.
    void give_up(Errc code, std::string_view why);

    nghttp2_session* session_ = nullptr;
    std::map<std::int32_t, Call> calls_;  // By stream.
    std::deque<GrpcReply> replies_;
    std::optional<Error> error_;
};

}  // namespace distkv::load
