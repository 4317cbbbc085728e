// What HTTP requests and responses have in common: a line, fields, a body, in a stream that arrives
// in pieces of any size. The decoders of either, further below, are built on it;
// they say what the first line means and how long the body is.
//
//     kStartLine -> kFields -> kHeadRead -> kLength ------------------------------> kWhole
//                                       `-> kUntilClose --------- close() --------> kWhole
//                                       `-> kChunkLine -> kChunk -> kChunkEnd --.   kWhole
//                                                ^`------------------ next -----'     ^
//                                                 `-> kTrailers ----------------------'
//
// To prevent request smuggling, it accepts nothing that two parties could read differently: lines
// must end with CR LF, no blank may precede a colon, and folded lines and contradictory lengths are
// errors. The result depends on the bytes alone, never on how they arrive.
#pragma once

#include "wire/http.h"
#include "wire/receive_buffer.h"

namespace distkv::wire {

struct HttpLimits {
    std::size_t start_line_bytes_max = base::limits::kHttpStartLineBytesMax;
    std::size_t field_bytes_max = base::limits::kHttpFieldBytesMax;
    std::size_t fields_max = base::limits::kHttpFieldsMax;
    std::size_t body_bytes_max = base::limits::kValueBytesMax;
};

// What the fields say about the body.
struct HttpFraming {
    std::optional<std::uint64_t> length;
    bool chunked = false;

    // Whether a body is announced. A chunked one may turn out to be empty.
    [[nodiscard]] bool has_body() const { return chunked || length.value_or(0) > 0; }
};

class HttpMessageReader {
public:
    explicit HttpMessageReader(HttpLimits limits) : limits_(limits) {}

    ReceiveBuffer& buffer() { return buffer_; }
    [[nodiscard]] const ReceiveBuffer& buffer() const { return buffer_; }
    [[nodiscard]] const HttpLimits& limits() const { return limits_; }
    void set_body_bytes_max(std::size_t bytes) { limits_.body_bytes_max = bytes; }

    // kStartLine: the first line is complete; check it, and read on. kHead: the fields are
    // complete; say how the body is framed, then read on. kWhole: the body is complete; drop() the
    // message after handling it. kError is permanent.
    enum class Step : std::uint8_t { kStartLine, kHead, kWhole, kNothingYet, kError };
    Step read();
    void drop();

    // Call one of these after kHead. A body that is too long is refused.
    void expect_length(std::uint64_t bytes);
    void expect_chunks();
    void expect_until_close();

    // Call at the end of the stream, then read on. An incomplete message is then an error.
    void close() { closed_ = true; }

    // Views of the message, valid until the buffer is fed.
    [[nodiscard]] ByteView start_line() const { return view(start_line_); }
    [[nodiscard]] HttpFields fields();
    [[nodiscard]] ByteView body() const;

    // Reads Content-Length and Transfer-Encoding. Fails the message (nullopt) if they conflict.
    std::optional<HttpFraming> framing(bool is_1_0);

    void fail(int status, std::string what);
    [[nodiscard]] const std::optional<HttpError>& error() const { return error_; }

private:
    enum class Phase : std::uint8_t {
        kStartLine,
        kFields,
        kHeadRead,
        kLength,
        kChunkLine,
        kChunk,
        kChunkEnd,
        kTrailers,
        kUntilClose,
        kWhole
    };
    struct Extent {
        std::size_t begin = 0;
        std::size_t length = 0;
    };
    struct FieldExtent {
        Extent name;
        Extent value;
    };
    struct LineBound {
        std::size_t bytes_left;  // Including the line ending.
        std::size_t bytes_max;   // The original limit.
        int status;              // The error status if the line exceeds the limit.
        std::string_view what;
    };

    // Each reads on from at_, and returns false if it can make no more progress.
    bool read_phase();
    bool read_start_line();
    bool read_field();
    bool read_length();
    bool read_chunk_line();
    bool read_chunk();
    bool read_chunk_end();
    bool read_until_close();
    bool take_line(const LineBound& bound, Extent& line);
    bool parse_field(Extent line, FieldExtent& field);
    bool refuse(int status, std::string what);
    bool fits_body(std::uint64_t more);
    [[nodiscard]] bool midway() const;  // A message has begun, and is not whole.
    void compact();

    [[nodiscard]] ByteView view(Extent extent) const {
        return buffer_.view().substr(extent.begin, extent.length);
    }

    HttpLimits limits_;
    ReceiveBuffer buffer_;
    Phase phase_ = Phase::kStartLine;
    bool closed_ = false;

    // Extents count from the first byte of the message; the buffer may move.
    std::size_t at_ = 0;        // The first byte not read yet.
    std::size_t searched_ = 0;  // Bytes after at_ that are known to hold no LF.
    Extent start_line_;
    std::vector<FieldExtent> extents_;
    std::size_t field_bytes_ = 0;  // Of fields and trailers so far.
    std::size_t trailers_ = 0;
    Extent body_;                // If chunked: the chunks so far, moved together.
    std::uint64_t missing_ = 0;  // Bytes still to come of the body, or of the chunk.

    std::vector<HttpField> fields_;  // Views of extents_.
    std::optional<HttpError> error_;
};

// Decodes HTTP/1.0 and 1.1 requests from a stream that arrives in pieces of any size.
// A request is handed out when all of its body is there; nothing of it is copied.
//
//     decoder.feed(bytes);                   // or space(), filled()
//     HttpRequest request;
//     for (;;) switch (decoder.find(request)) { ... }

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

// Decodes HTTP/1.1 responses from a stream that arrives in pieces of any size. For a client's side:
// joining a cluster, benchmarks, tests. Interim responses (100 Continue) are skipped.

struct HttpResponse {
    int status = 0;
    HttpFields fields;
    ByteView body;
    bool keep_alive = true;  // If false, this connection takes no more requests.
};

class HttpResponseDecoder {
public:
    explicit HttpResponseDecoder(HttpLimits limits = {}) : reader_(limits) {}

    std::span<char> space(std::size_t bytes_min) { return reader_.buffer().space(bytes_min); }
    void filled(std::size_t bytes) { reader_.buffer().filled(bytes); }
    void feed(ByteView bytes) { reader_.buffer().feed(bytes); }

    // The next response answers a HEAD: it describes a body that does not come.
    void expect_head_only() { head_only_ = true; }

    // Call at the end of the stream, which ends a body without a length.
    void close() { reader_.close(); }

    // Returns the next whole response, valid until the next call of any member, or nullopt if more
    // bytes are needed. Fails with kCorrupt, for good, if this is no HTTP or exceeds the limits.
    Result<std::optional<HttpResponse>> next();

private:
    void judge_line();
    void judge_head();

    HttpMessageReader reader_;
    int status_ = 0;
    bool keep_alive_ = true;
    bool is_1_0_ = false;
    bool head_only_ = false;
    bool must_be_dropped_ = false;  // The current response has been handed out.
};

}  // namespace distkv::wire
