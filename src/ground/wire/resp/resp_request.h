// Decodes RESP requests from a stream that arrives in pieces of any size:
//
//     *2\r\n$3\r\nGET\r\n$1\r\na\r\n     an array of bulk strings, as libraries send it
//     GET "a\x00b"\r\n                   inline, as a person types it: blanks separate, quotes hold
//                                        together, \xHH \n \r \t \b \a inside double quotes
//
// Empty lines, empty arrays and null arrays are skipped, as in Redis. Unlike Redis, this checks the
// LF of a header and the CRLF after a bulk.
//
// Nothing is copied: an argument is a view of what was received. Nothing is allocated either, once
// the largest request so far has been seen. Memory that only a large one needed is freed.
//
//     decoder.feed(bytes);                   // or space(), filled()
//     RespArguments request;
//     while (decoder.find(request) == Found::kRequest) { ... }
#pragma once

#include "wire/receive_buffer.h"

namespace distkv::wire {

// Splits a typed command into words, by the rules of redis-cli. Blanks separate words. "..."
// quotes, with the escapes \xHH \n \r \t \b \a and \ before anything else. '...' quotes, with the
// escape \'. A blank must follow a closing quote.
class InlineWords {
public:
    // Words are unquoted in place: `line` is overwritten, and the words are views of it.
    explicit InlineWords(std::span<char> line) : line_(line) {}

    enum class Found : std::uint8_t { kWord, kEnd, kUnbalancedQuotes };
    Found next(ByteView& word);

private:
    bool take_quoted(char quote);
    void take_escaped();
    [[nodiscard]] bool at_blank() const;

    std::span<char> line_;
    std::size_t read_ = 0;
    std::size_t written_ = 0;
};

// The name of a command, then its arguments; never empty.
using RespArguments = std::span<const ByteView>;

struct RespLimits {
    std::size_t arguments_max = base::limits::kRespArgumentsMax;
    std::size_t bulk_bytes_max = base::limits::kRespBulkBytesMax;
    std::size_t inline_bytes_max = base::limits::kRespInlineBytesMax;
    std::size_t request_bytes_max = base::limits::kRespRequestBytesMax;
    bool stranger = false;  // Not authenticated. Only changes the wording of errors.

    // The limits before a client has authenticated.
    static RespLimits for_strangers();
};

class RespRequestDecoder {
public:
    explicit RespRequestDecoder(RespLimits limits) { set_limits(limits); }

    // Applies to what is decoded from now on.
    void set_limits(const RespLimits& limits);

    // Room for the next read, at least `bytes_min`; filled() says how much of it was used.
    std::span<char> space(std::size_t bytes_min) { return buffer_.space(bytes_min); }
    void filled(std::size_t bytes) { buffer_.filled(bytes); }
    void feed(ByteView bytes) { buffer_.feed(bytes); }

    // Finds the next whole request. The span is valid until the next find(). The bytes that it
    // shows stay in place until space() or feed(), so the caller may keep views of all requests of
    // one read. kError is permanent: error() describes it in Redis's words, and the connection is
    // of no more use.
    enum class Found : std::uint8_t { kRequest, kNothingYet, kError };
    Found find(RespArguments& request);
    [[nodiscard]] const Error& error() const { return *error_; }

    // Bytes held that belong to no request handed out yet.
    [[nodiscard]] std::size_t pending() const { return buffer_.size(); }
    [[nodiscard]] std::size_t capacity() const { return buffer_.capacity(); }

private:
    // Where an argument stands, counted from the request's first byte: the buffer may move.
    struct Extent {
        std::uint32_t begin;
        std::uint32_t length;
    };
    static_assert(base::limits::kRespRequestBytesMax <= UINT32_MAX);

    enum class Step : std::uint8_t { kWhole, kAskedNothing, kNothingYet, kError };
    Step read_request();
    Step read_array_header();
    Step read_bulks();
    Step read_bulk_header();
    Step read_inline();
    // Reads the number of "*12\r\n", after the first byte. `name` is Redis's name for it.
    Step read_number(std::int64_t& number, std::string_view name, std::string_view too_long);
    Step fail(std::string what);
    RespArguments hand_out();
    void give_back_room();

    RespLimits limits_;
    ReceiveBuffer buffer_;

    // How far the request at the front has been read.
    std::size_t at_ = 0;  // The first byte not read yet (inline: not searched for LF).
    std::size_t bulks_missing_ = 0;
    std::int64_t bulk_bytes_ = -1;  // Of the bulk whose header has been read.
    std::vector<Extent> extents_;

    std::vector<ByteView> views_;  // Of the request handed out.
    std::optional<Error> error_;
};

}  // namespace distkv::wire
