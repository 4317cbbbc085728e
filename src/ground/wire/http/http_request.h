// Decodes HTTP/1.0 and 1.1 requests from a stream that arrives in pieces of any size.
// A request is handed out when all of its body is there; nothing of it is copied.
//
//     decoder.feed(bytes);                   // or space(), filled()
//     HttpRequest request;
//     for (;;) switch (decoder.find(request)) { ... }
#pragma once

#include "wire/http.h"
#include "wire/http/http_message.h"

namespace distkv::wire {

struct HttpRequest {
    ByteView method;  // As sent: methods are case-sensitive.
    ByteView target;  // As sent; parse_http_target() says what it means.
    HttpFields fields;
    ByteView body;  // Without chunk framing.
    HttpManner manner;
    HttpFraming framing;
    bool waits = false;  // With kHead: the client sends no body before kHttpContinue.
};

class HttpRequestDecoder {
public:
    explicit HttpRequestDecoder(HttpLimits limits = {}) : reader_(limits) {}

    // Bodies that begin later may be this long.
    void set_body_bytes_max(std::size_t bytes) { reader_.set_body_bytes_max(bytes); }

    std::span<char> space(std::size_t bytes_min) { return reader_.buffer().space(bytes_min); }
    void filled(std::size_t bytes) { reader_.buffer().filled(bytes); }
    void feed(ByteView bytes) { reader_.buffer().feed(bytes); }
    void shrink() { reader_.buffer().shrink(); }

    enum class Found : std::uint8_t {
        // `request` is complete, and valid until the next call of any member.
        kRequest,
        // The head of a request that has a body; `request` lacks the body so far. Either refuse it
        // (401, 412, 413) and close, before the body is buffered, or go on, after sending
        // kHttpContinue if the client waits for that.
        kHead,
        kNothingYet,
        // Permanent: answer with error(), and close.
        kError
    };
    Found find(HttpRequest& request);
    [[nodiscard]] const HttpError& error() const { return *reader_.error(); }

    // Bytes held; those of a request that was handed out count until the next find().
    [[nodiscard]] std::size_t pending() const { return reader_.buffer().size(); }
    [[nodiscard]] std::size_t capacity() const { return reader_.buffer().capacity(); }

private:
    struct Line {
        ByteView method;
        ByteView target;
        ByteView version;
    };
    // Splits the first line anew, since views of it do not survive further input.
    [[nodiscard]] Line line() const;
    void judge_line();
    void judge_head();
    void check_expectation();
    HttpRequest request();

    HttpMessageReader reader_;
    HttpManner manner_;    // Of the request whose head was read last.
    HttpFraming framing_;  // Of the same request.
    bool waits_ = false;
    bool must_be_dropped_ = false;  // The current request has been handed out.
};

}  // namespace distkv::wire
