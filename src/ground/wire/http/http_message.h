// What HTTP requests and responses have in common: a line, fields, a body, in a stream that arrives
// in pieces of any size. The decoders of either (http_request.h, http_response.h) are built on it;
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
    struct Place {
        std::size_t begin = 0;
        std::size_t length = 0;
    };
    struct FieldPlace {
        Place name;
        Place value;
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
    bool take_line(const LineBound& bound, Place& line);
    bool parse_field(Place line, FieldPlace& field);
    bool refuse(int status, std::string what);
    bool fits_body(std::uint64_t more);
    [[nodiscard]] bool midway() const;  // A message has begun, and is not whole.
    void compact();

    [[nodiscard]] ByteView view(Place place) const {
        return buffer_.view().substr(place.begin, place.length);
    }

    HttpLimits limits_;
    ReceiveBuffer buffer_;
    Phase phase_ = Phase::kStartLine;
    bool closed_ = false;

    // Places count from the first byte of the message; the buffer may move.
    std::size_t at_ = 0;        // The first byte not read yet.
    std::size_t searched_ = 0;  // Bytes after at_ that are known to hold no LF.
    Place start_line_;
    std::vector<FieldPlace> places_;
    std::size_t field_bytes_ = 0;  // Of fields and trailers so far.
    std::size_t trailers_ = 0;
    Place body_;                 // If chunked: the chunks so far, moved together.
    std::uint64_t missing_ = 0;  // Bytes still to come of the body, or of the chunk.

    std::vector<HttpField> fields_;  // Views of places_.
    std::optional<HttpError> error_;
};

}  // namespace distkv::wire
