#include "wire/http/http_message.h"

#include <cstring>

namespace distkv::wire {
namespace {

bool is_field_byte(char byte) {
    const auto value = static_cast<unsigned char>(byte);
    return byte == '\t' || (value >= ' ' && value != 0x7f);
}

}  // namespace

void HttpMessageReader::fail(int status, std::string what) {
    error_ = {status, std::move(what)};
}

bool HttpMessageReader::refuse(int status, std::string what) {
    fail(status, std::move(what));
    return false;
}

HttpMessageReader::Step HttpMessageReader::read() {
    while (!error_) {
        if (phase_ == Phase::kWhole) {
            return Step::kWhole;
        }
        const Phase before = phase_;
        const bool moved = read_phase();
        if (error_) {
            break;
        }
        if (!moved) {
            if (closed_ && midway()) {
                fail(400, "The connection ended in the middle of a message.");
                break;
            }
            compact();
            return Step::kNothingYet;
        }
        if (before != phase_ && phase_ == Phase::kFields) {
            return Step::kStartLine;
        }
        if (phase_ == Phase::kHeadRead) {
            return Step::kHead;
        }
    }
    return Step::kError;
}

bool HttpMessageReader::read_phase() {
    switch (phase_) {
        case Phase::kStartLine:
            return read_start_line();
        case Phase::kFields:
        case Phase::kTrailers:
            return read_field();
        case Phase::kLength:
            return read_length();
        case Phase::kChunkLine:
            return read_chunk_line();
        case Phase::kChunk:
            return read_chunk();
        case Phase::kChunkEnd:
            return read_chunk_end();
        case Phase::kUntilClose:
            return read_until_close();
        case Phase::kHeadRead:
        case Phase::kWhole:
            break;
    }
    CHECK(false, "a head was read, but its framing was not set");
    return false;
}

// Takes the line at at_, without its line ending.
bool HttpMessageReader::take_line(const LineBound& bound, Extent& line) {
    const ByteView rest = buffer_.view().substr(at_);
    const std::size_t end = std::min(rest.size(), bound.bytes_left);
    const void* found =
        searched_ < end ? std::memchr(rest.data() + searched_, '\n', end - searched_) : nullptr;
    if (found == nullptr) {
        searched_ = end;
        if (rest.size() >= bound.bytes_left) {
            return refuse(bound.status,
                          fmt::format("{} longer than {} bytes.", bound.what, bound.bytes_max));
        }
        return false;
    }
    const std::size_t length = static_cast<const char*>(found) - rest.data();
    searched_ = 0;
    const bool ends_well = length > 0 && rest[length - 1] == '\r';
    if (!ends_well && !MUTANT(http_lets_a_line_end_early)) {
        return refuse(400, "A line ends with LF alone; lines end with CR LF.");
    }
    line = {at_, ends_well ? length - 1 : length};
    if (view(line).contains('\r')) {
        return refuse(400, "A line contains a bare CR.");
    }
    at_ += length + 1;
    return true;
}

bool HttpMessageReader::read_start_line() {
    const std::size_t bytes_max = limits_.start_line_bytes_max;
    if (!take_line({bytes_max, bytes_max, 414, "The first line is"}, start_line_)) {
        return false;
    }
    if (start_line_.length == 0) {  // RFC 9112 2.2: an empty line before a message is ignored.
        buffer_.take(std::exchange(at_, 0));
        return true;
    }
    phase_ = Phase::kFields;
    return true;
}

bool HttpMessageReader::read_field() {
    const std::size_t bytes_max = limits_.field_bytes_max;
    const std::size_t begin = at_;
    Extent line;
    if (!take_line({bytes_max - field_bytes_, bytes_max, 431, "The header fields are"}, line)) {
        return false;
    }
    field_bytes_ += at_ - begin;
    const bool trails = phase_ == Phase::kTrailers;
    if (line.length == 0) {
        phase_ = trails ? Phase::kWhole : Phase::kHeadRead;
        body_.begin = trails ? body_.begin : at_;
        return true;
    }
    FieldExtent field;
    if (!parse_field(line, field)) {
        return false;
    }
    if (extents_.size() + trailers_ == limits_.fields_max) {
        return refuse(
            431, "There are more than " + std::to_string(limits_.fields_max) + " header fields.");
    }
    if (trails) {
        ++trailers_;  // Trailers are validated, and dropped.
    } else {
        extents_.push_back(field);
    }
    return true;
}

bool HttpMessageReader::parse_field(Extent line, FieldExtent& field) {
    const ByteView text = view(line);
    if (text.starts_with(' ') || text.starts_with('\t')) {
        return refuse(400, "A header field is folded over two lines.");
    }
    const std::size_t colon = text.find(':');
    if (colon == ByteView::npos || !is_token(text.substr(0, colon))) {
        return refuse(400, "A header field does not begin with a name and a colon.");
    }
    const ByteView value = trimmed(text.substr(colon + 1));
    if (!std::ranges::all_of(value, is_field_byte)) {
        return refuse(400, "A header field holds a control character.");
    }
    field.name = {line.begin, colon};
    field.value = value.empty() ? Extent{}
                                : Extent{static_cast<std::size_t>(value.data() - buffer_.data()),
                                         value.size()};
    return true;
}

std::optional<HttpFraming> HttpMessageReader::framing(bool is_1_0) {
    HttpFraming framing;
    int lengths = 0;
    int encodings = 0;
    for (const HttpField& field : fields()) {
        if (same_name(field.name, "Content-Length")) {
            ++lengths;
            framing.length = base::to_number<std::uint64_t>(field.value);
            if (!framing.length) {
                fail(400, "Content-Length is not a number.");
                return std::nullopt;
            }
        } else if (same_name(field.name, "Transfer-Encoding")) {
            ++encodings;
            framing.chunked = true;
            if (!same_name(field.value, "chunked")) {
                fail(501, "The only supported Transfer-Encoding is chunked.");
                return std::nullopt;
            }
        }
    }
    // RFC 9112 6.3 allows two equal lengths. But no client sends two, and an intermediary may read
    // the other one.
    if (lengths > 1 || encodings > 1) {
        fail(400, "Content-Length or Transfer-Encoding is repeated.");
        return std::nullopt;
    }
    if (framing.chunked && framing.length && !MUTANT(http_takes_both_lengths)) {
        fail(400, "Content-Length and Transfer-Encoding must not both be present.");
        return std::nullopt;
    }
    if (framing.chunked && is_1_0) {
        fail(400, "HTTP/1.0 does not support Transfer-Encoding.");
        return std::nullopt;
    }
    return framing;
}

bool HttpMessageReader::fits_body(std::uint64_t more) {
    if (body_.length <= limits_.body_bytes_max && more <= limits_.body_bytes_max - body_.length) {
        return true;
    }
    return refuse(413,
                  "The body is longer than " + std::to_string(limits_.body_bytes_max) + " bytes.");
}

void HttpMessageReader::expect_length(std::uint64_t bytes) {
    CHECK(phase_ == Phase::kHeadRead);
    if (fits_body(bytes)) {
        missing_ = bytes;
        phase_ = Phase::kLength;
    }
}

void HttpMessageReader::expect_chunks() {
    CHECK(phase_ == Phase::kHeadRead);
    phase_ = Phase::kChunkLine;
}

void HttpMessageReader::expect_until_close() {
    CHECK(phase_ == Phase::kHeadRead);
    phase_ = Phase::kUntilClose;
}

bool HttpMessageReader::read_length() {
    if (buffer_.size() - at_ < missing_) {
        return false;
    }
    body_.length = static_cast<std::size_t>(missing_);
    at_ += body_.length;
    phase_ = Phase::kWhole;
    return true;
}

bool HttpMessageReader::read_chunk_line() {
    Extent extent;
    constexpr std::size_t kBytesMax = base::limits::kHttpChunkLineBytesMax;
    if (!take_line({kBytesMax, kBytesMax, 400, "The line before a chunk is"}, extent)) {
        return false;
    }
    // We ignore extensions, but still check their bytes.
    const ByteView line = view(extent);
    const auto bytes = base::to_number<std::uint64_t>(line.substr(0, line.find(';')), 16);
    if (!bytes || !std::ranges::all_of(line, is_field_byte)) {
        return refuse(400, "A chunk does not begin with its size in hexadecimal digits.");
    }
    if (*bytes == 0) {
        phase_ = Phase::kTrailers;
        return true;
    }
    missing_ = *bytes;
    phase_ = Phase::kChunk;
    return fits_body(*bytes);
}

bool HttpMessageReader::read_chunk() {
    const std::size_t there = std::min<std::uint64_t>(buffer_.size() - at_, missing_);
    if (there == 0) {
        return false;
    }
    std::memmove(buffer_.data() + body_.begin + body_.length, buffer_.data() + at_, there);
    body_.length += there;
    at_ += there;
    missing_ -= there;
    phase_ = missing_ == 0 ? Phase::kChunkEnd : Phase::kChunk;
    return true;
}

bool HttpMessageReader::read_chunk_end() {
    const ByteView rest = buffer_.view().substr(at_);
    if (rest.size() < 2) {
        return false;
    }
    if (!rest.starts_with("\r\n")) {
        return refuse(400, "A chunk does not end with CR LF where its size says.");
    }
    at_ += 2;
    phase_ = Phase::kChunkLine;
    return true;
}

bool HttpMessageReader::read_until_close() {
    const std::size_t there = buffer_.size() - at_;
    if (!fits_body(there)) {
        return false;
    }
    body_.length += there;
    at_ += there;
    if (!closed_) {
        return false;
    }
    phase_ = Phase::kWhole;
    return true;
}

// Drops the framing between chunks before more is received, so that a body in chunks of one byte
// takes no more memory than any other.
void HttpMessageReader::compact() {
    if (phase_ >= Phase::kChunkLine && phase_ <= Phase::kTrailers) {
        const std::size_t end = body_.begin + body_.length;
        buffer_.erase(end, at_);
        at_ = end;
    }
}

bool HttpMessageReader::midway() const {
    return phase_ != Phase::kWhole && (phase_ != Phase::kStartLine || buffer_.size() > 0);
}

void HttpMessageReader::drop() {
    CHECK(phase_ == Phase::kWhole);
    buffer_.take(std::exchange(at_, 0));
    phase_ = Phase::kStartLine;
    start_line_ = {};
    extents_.clear();
    field_bytes_ = 0;
    trailers_ = 0;
    body_ = {};
    missing_ = 0;
}

HttpFields HttpMessageReader::fields() {
    fields_.clear();
    for (const FieldExtent& extent : extents_) {
        fields_.push_back({view(extent.name), view(extent.value)});
    }
    return fields_;
}

ByteView HttpMessageReader::body() const {
    return view(body_);
}

namespace {

// Visible ASCII, as the standard wants it; and bytes beyond, which curl sends when a person types
// them, and which mean themselves.
bool is_target_byte(char byte) {
    const auto value = static_cast<unsigned char>(byte);
    return value > ' ' && value != 0x7f;
}

// "HTTP/1.1"
bool is_version(ByteView text) {
    return text.size() == 8 && text.starts_with("HTTP/") && base::is_digit(text[5]) &&
           text[6] == '.' && base::is_digit(text[7]);
}

}  // namespace

HttpRequestDecoder::Found HttpRequestDecoder::find(HttpRequest& found) {
    if (std::exchange(must_be_dropped_, false)) {
        reader_.drop();
    }
    for (;;) {
        switch (reader_.read()) {
            case HttpMessageReader::Step::kStartLine:
                judge_line();
                break;
            case HttpMessageReader::Step::kHead:
                judge_head();
                if (reader_.error() || !framing_.has_body()) {
                    break;
                }
                found = request();
                found.waits = waits_;
                return Found::kHead;
            case HttpMessageReader::Step::kWhole:
                found = request();
                found.body = reader_.body();
                must_be_dropped_ = true;
                return Found::kRequest;
            case HttpMessageReader::Step::kNothingYet:
                return Found::kNothingYet;
            case HttpMessageReader::Step::kError:
                return Found::kError;
        }
    }
}

HttpRequest HttpRequestDecoder::request() {
    const Line first = line();
    return {.method = first.method,
            .target = first.target,
            .fields = reader_.fields(),
            .body = {},
            .manner = manner_,
            .framing = framing_};
}

HttpRequestDecoder::Line HttpRequestDecoder::line() const {
    ByteView rest = reader_.start_line();
    const ByteView method = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(method.size() + 1, rest.size()));
    const ByteView target = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(target.size() + 1, rest.size()));
    return {method, target, rest};
}

void HttpRequestDecoder::judge_line() {
    const Line first = line();
    if (!is_token(first.method) || first.target.empty() ||
        !std::ranges::all_of(first.target, is_target_byte) || !is_version(first.version)) {
        reader_.fail(400, "The request line must be a method, a target and a version.");
    } else if (!first.version.starts_with("HTTP/1.")) {
        reader_.fail(505, "This server speaks HTTP/1.1.");
    }
}

// Validates the complete head, and determines the length of the body.
void HttpRequestDecoder::judge_head() {
    const Line first = line();
    const bool is_1_0 = first.version == "HTTP/1.0";
    const HttpFields fields = reader_.fields();
    const auto hosts = std::ranges::count_if(
        fields, [](const HttpField& field) { return same_name(field.name, "Host"); });
    if (hosts > 1 || (hosts == 0 && !is_1_0)) {  // RFC 9112 3.2
        reader_.fail(400, "The request must have exactly one Host header.");
        return;
    }
    const auto framing = reader_.framing(is_1_0);
    if (!framing) {
        return;
    }
    manner_ = {.keep_alive = !has_item(fields, "Connection", "close") &&
                             (!is_1_0 || has_item(fields, "Connection", "keep-alive")),
               .is_1_0 = is_1_0,
               .head_only = first.method == "HEAD"};
    framing_ = *framing;
    check_expectation();
    if (reader_.error()) {
        return;
    }
    framing->chunked ? reader_.expect_chunks() : reader_.expect_length(framing->length.value_or(0));
}

void HttpRequestDecoder::check_expectation() {
    const auto expected = find_field(reader_.fields(), "Expect");
    waits_ = false;
    if (!expected || manner_.is_1_0) {  // RFC 9110 10.1.1: ignore it in HTTP/1.0.
        return;
    }
    if (!same_name(*expected, "100-continue")) {
        reader_.fail(417, "The only supported expectation is 100-continue.");
        return;
    }
    waits_ = true;
}

namespace {

constexpr std::size_t kVersionBytes = 8;  // "HTTP/1.1"
constexpr std::size_t kStatusBytes = 3;

bool is_interim(int status) {
    return status < 200;
}

}  // namespace

Result<std::optional<HttpResponse>> HttpResponseDecoder::next() {
    if (std::exchange(must_be_dropped_, false)) {
        reader_.drop();
    }
    for (;;) {
        switch (reader_.read()) {
            case HttpMessageReader::Step::kStartLine:
                judge_line();
                break;
            case HttpMessageReader::Step::kHead:
                judge_head();
                break;
            case HttpMessageReader::Step::kWhole:
                if (is_interim(status_)) {
                    reader_.drop();
                    break;
                }
                must_be_dropped_ = true;
                head_only_ = false;
                return std::optional(HttpResponse{.status = status_,
                                                  .fields = reader_.fields(),
                                                  .body = reader_.body(),
                                                  .keep_alive = keep_alive_});
            case HttpMessageReader::Step::kNothingYet:
                return std::optional<HttpResponse>();
            case HttpMessageReader::Step::kError:
                return fail(Errc::kCorrupt, "a response: " + reader_.error()->what);
        }
    }
}

// "HTTP/1.1 200 OK". The text after the status is for people, and may be missing.
void HttpResponseDecoder::judge_line() {
    const ByteView line = reader_.start_line();
    const ByteView status = line.substr(std::min(line.size(), kVersionBytes + 1));
    const bool good = line.starts_with("HTTP/1.") && status.size() >= kStatusBytes &&
                      base::is_digit(line[kVersionBytes - 1]) && line[kVersionBytes] == ' ' &&
                      std::ranges::all_of(status.substr(0, kStatusBytes), base::is_digit) &&
                      status[0] != '0' &&
                      (status.size() == kStatusBytes || status[kStatusBytes] == ' ');
    if (!good) {
        reader_.fail(400, "The status line must be an HTTP/1 version and a status.");
        return;
    }
    is_1_0_ = line[kVersionBytes - 1] == '0';
    status_ = 100 * (status[0] - '0') + 10 * (status[1] - '0') + (status[2] - '0');
}

// How long the body is, by the rules of RFC 9112 6.3.
void HttpResponseDecoder::judge_head() {
    if (status_ == 101) {
        reader_.fail(400, "The server switched protocols without being asked.");
        return;
    }
    const auto framing = reader_.framing(is_1_0_);
    if (!framing) {
        return;
    }
    const HttpFields fields = reader_.fields();
    const bool bodiless = head_only_ || is_interim(status_) || status_ == 204 || status_ == 304;
    const bool ends_with_connection = !bodiless && !framing->chunked && !framing->length;
    keep_alive_ = !ends_with_connection && !has_item(fields, "Connection", "close") &&
                  (!is_1_0_ || has_item(fields, "Connection", "keep-alive"));
    if (bodiless) {
        reader_.expect_length(0);
    } else if (ends_with_connection) {
        reader_.expect_until_close();
    } else {
        framing->chunked ? reader_.expect_chunks() : reader_.expect_length(*framing->length);
    }
}

}  // namespace distkv::wire
