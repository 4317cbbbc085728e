// Encodes responses and requests over HTTP/1.1. It writes the fields that frame a message
// (Content-Length, Transfer-Encoding, Connection) itself; callers must not supply them.
#pragma once

#include "wire/http.h"

namespace distkv::wire {

// The interim response for a client that waits before it sends its body.
inline constexpr ByteView kHttpContinue = "HTTP/1.1 100 Continue\r\n\r\n";

// CR, LF and other control characters in a value become blanks, so that no value can pretend to be
// another field. Names are our own: tokens.
struct HttpAnswer {
    int status = 200;
    HttpFields fields = {};
    ByteView body = {};
    HttpManner manner = {};  // Of the request.
};
void append_http_answer(Bytes& out, const HttpAnswer& answer);

// Writes an answer incrementally: begin, any number of pieces, end. HTTP/1.0 has no chunks, so for
// such a client the body ends with the connection, and keep_alive() returns false.
class HttpStreamWriter {
public:
    // `answer.body` is not used.
    void begin(Bytes& out, const HttpAnswer& answer);
    void piece(Bytes& out, ByteView bytes);
    void end(Bytes& out);
    [[nodiscard]] bool keep_alive() const { return manner_.keep_alive; }

private:
    HttpManner manner_;
};

struct HttpAsk {
    ByteView method = "GET";
    ByteView target = "/";  // Encoded, see append_path_segment().
    ByteView host;
    HttpFields fields = {};
    ByteView body = {};
};
void append_http_ask(Bytes& out, const HttpAsk& ask);

}  // namespace distkv::wire
