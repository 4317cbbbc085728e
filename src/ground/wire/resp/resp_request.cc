#include "wire/resp/resp_request.h"

#include <cstring>

#include "wire/resp.h"

namespace distkv::wire {
namespace {

bool is_blank(char byte) {
    return byte == ' ' || (byte >= '\t' && byte <= '\r');
}

std::optional<int> hex_digit(char byte) {
    if (byte >= '0' && byte <= '9') {
        return byte - '0';
    }
    const char lower = static_cast<char>(byte | 0x20);
    return lower >= 'a' && lower <= 'f' ? std::optional(lower - 'a' + 10) : std::nullopt;
}

char unescaped(char letter) {
    switch (letter) {
        case 'n':
            return '\n';
        case 'r':
            return '\r';
        case 't':
            return '\t';
        case 'b':
            return '\b';
        case 'a':
            return '\a';
        default:
            return letter;
    }
}

}  // namespace

bool InlineWords::at_blank() const {
    return read_ == line_.size() || is_blank(line_[read_]);
}

// Consumes the byte or the escape at read_, inside double quotes.
void InlineWords::take_escaped() {
    char byte = line_[read_++];
    if (byte == '\\' && read_ + 2 < line_.size() && line_[read_] == 'x') {
        const auto high = hex_digit(line_[read_ + 1]);
        const auto low = hex_digit(line_[read_ + 2]);
        if (high && low) {
            line_[written_++] = static_cast<char>(*high << 4 | *low);
            read_ += 3;
            return;
        }
    }
    if (byte == '\\' && read_ < line_.size()) {
        byte = unescaped(line_[read_++]);
    }
    line_[written_++] = byte;
}

// Consumes from after the opening quote through the closing one. Returns false if there is no
// closing quote, or if something other than a blank follows it.
bool InlineWords::take_quoted(char quote) {
    while (read_ < line_.size()) {
        if (line_[read_] == quote) {
            ++read_;
            return at_blank();
        }
        if (quote == '"') {
            take_escaped();
        } else {
            const bool escaped_quote =
                line_[read_] == '\\' && read_ + 1 < line_.size() && line_[read_ + 1] == '\'';
            read_ += escaped_quote ? 1 : 0;
            line_[written_++] = line_[read_++];
        }
    }
    return false;
}

InlineWords::Found InlineWords::next(ByteView& word) {
    while (read_ < line_.size() && is_blank(line_[read_])) {
        ++read_;
    }
    if (read_ == line_.size()) {
        return Found::kEnd;
    }
    written_ = read_;
    const std::size_t begin = read_;
    while (!at_blank()) {
        const char byte = line_[read_];
        if (byte == '"' || byte == '\'') {
            ++read_;
            if (!take_quoted(byte)) {
                return Found::kUnbalancedQuotes;
            }
            break;
        }
        line_[written_++] = byte;
        ++read_;
    }
    word = {line_.data() + begin, written_ - begin};
    return Found::kWord;
}

namespace {

// Places and views for this many arguments stay with an idle connection.
constexpr std::size_t kKeptArgumentsMax = 1024;

// Fast path for a complete number of up to eight digits. Returns the bytes of digits and line
// ending, or 0 if the slow path must decide.
std::size_t quick_number(const char* bytes, std::size_t left, std::int64_t& number) {
    constexpr std::size_t kDigitsMax = 8;
    const std::size_t end = std::min(left, kDigitsMax);
    std::uint32_t sum = 0;
    std::size_t digits = 0;
    for (; digits < end; ++digits) {
        const auto digit = static_cast<unsigned char>(bytes[digits] - '0');
        if (digit > 9) {
            break;
        }
        sum = 10 * sum + digit;
    }
    const bool whole = digits > 0 && digits + kEndBytes <= left && bytes[digits] == '\r' &&
                       bytes[digits + 1] == '\n';
    if (!whole || (bytes[0] == '0' && digits > 1)) {
        return 0;
    }
    number = sum;
    return digits + kEndBytes;
}

std::string at_most(std::size_t bound) {
    return ", at most " + std::to_string(bound) + " allowed";
}

std::string quoted(char byte) {
    if (byte >= ' ' && byte <= '~') {
        return std::string("'") + byte + "'";
    }
    return "'\\x" + base::hex({&byte, 1}) + "'";
}

void append_count(Bytes& out, char type, std::size_t count) {
    out += type;
    out += std::to_string(count);
    out += "\r\n";
}

}  // namespace

void append_resp_request(Bytes& out, std::span<const ByteView> arguments) {
    append_count(out, '*', arguments.size());
    for (const ByteView argument : arguments) {
        append_count(out, '$', argument.size());
        out += argument;
        out += "\r\n";
    }
}

RespLimits RespLimits::for_strangers() {
    return {.arguments_max = base::limits::kRespStrangerArgumentsMax,
            .bulk_bytes_max = base::limits::kRespStrangerBytesMax,
            .inline_bytes_max = base::limits::kRespStrangerBytesMax,
            .request_bytes_max = 2 * base::limits::kRespStrangerBytesMax,
            .stranger = true};
}

void RespRequestDecoder::set_limits(const RespLimits& limits) {
    CHECK(limits.request_bytes_max <=
          base::limits::kRespRequestBytesMax);  // An Extent has 32 bits.
    CHECK(limits.inline_bytes_max <= limits.request_bytes_max);
    limits_ = limits;
}

RespRequestDecoder::Found RespRequestDecoder::find(RespArguments& request) {
    if (error_) {
        return Found::kError;
    }
    if (views_.size() > kKeptArgumentsMax) {
        give_back_room();
    }
    for (;;) {
        switch (read_request()) {
            case Step::kWhole:
                request = hand_out();
                return Found::kRequest;
            case Step::kAskedNothing:
                buffer_.take(std::exchange(at_, 0));
                break;
            case Step::kNothingYet:
                return Found::kNothingYet;
            case Step::kError:
                return Found::kError;
        }
    }
}

RespRequestDecoder::Step RespRequestDecoder::read_request() {
    if (bulks_missing_ == 0) {
        if (buffer_.size() == 0) {
            return Step::kNothingYet;
        }
        if (*buffer_.data() != '*') {
            return read_inline();
        }
        if (const Step header = read_array_header(); header != Step::kWhole) {
            return header;
        }
    }
    return read_bulks();
}

RespRequestDecoder::Step RespRequestDecoder::read_array_header() {
    std::int64_t count = 0;
    const Step step = read_number(count, "multibulk length", "too big mbulk count string");
    if (step != Step::kWhole) {
        return step;
    }
    if (count <= 0) {
        return Step::kAskedNothing;
    }
    if (std::cmp_greater(count, limits_.arguments_max)) {
        return fail(
            (limits_.stranger ? "unauthenticated multibulk length" : "invalid multibulk length") +
            at_most(limits_.arguments_max));
    }
    // The count is untrusted: make room for what arrives, not for what is announced.
    bulks_missing_ = static_cast<std::size_t>(count);
    extents_.clear();
    return Step::kWhole;
}

RespRequestDecoder::Step RespRequestDecoder::read_bulks() {
    while (bulks_missing_ > 0) {
        if (bulk_bytes_ < 0) {
            if (const Step header = read_bulk_header(); header != Step::kWhole) {
                return header;
            }
        }
        const auto length = static_cast<std::size_t>(bulk_bytes_);
        if (buffer_.size() - at_ < length + kEndBytes) {
            if (MUTANT(resp_forgets_a_length)) {
                bulk_bytes_ = -1;
            }
            return Step::kNothingYet;
        }
        const char* bulk = buffer_.data() + at_;
        if (bulk[length] != '\r' || bulk[length + 1] != '\n') {
            return fail("expected CRLF after a bulk of " + std::to_string(length) + " bytes");
        }
        extents_.push_back({static_cast<std::uint32_t>(at_), static_cast<std::uint32_t>(length)});
        at_ += length + kEndBytes;
        bulk_bytes_ = -1;
        --bulks_missing_;
    }
    return Step::kWhole;
}

RespRequestDecoder::Step RespRequestDecoder::read_bulk_header() {
    if (at_ == buffer_.size()) {
        return Step::kNothingYet;
    }
    if (const char type = buffer_.data()[at_]; type != '$') {
        return fail("expected '$', got " + quoted(type));
    }
    std::int64_t length = -1;
    const Step step = read_number(length, "bulk length", "too big bulk count string");
    if (step != Step::kWhole) {
        return step;
    }
    const bool too_long =
        std::cmp_greater(length, limits_.bulk_bytes_max) && !MUTANT(resp_trusts_a_length);
    if (length < 0 || too_long) {
        return fail(
            (limits_.stranger && too_long ? "unauthenticated bulk length" : "invalid bulk length") +
            at_most(limits_.bulk_bytes_max));
    }
    if (at_ + static_cast<std::size_t>(length) + kEndBytes > limits_.request_bytes_max) {
        return fail("too big request" + at_most(limits_.request_bytes_max));
    }
    bulk_bytes_ = length;
    return Step::kWhole;
}

inline RespRequestDecoder::Step RespRequestDecoder::read_number(std::int64_t& number,
                                                                std::string_view name,
                                                                std::string_view too_long) {
    const ByteView rest = buffer_.view().substr(at_ + 1);
    if (const std::size_t bytes = quick_number(rest.data(), rest.size(), number); bytes > 0) {
        at_ += 1 + bytes;
        return Step::kWhole;
    }
    // Apart, so that the lines above are small enough to be inlined.
    const auto slowly = [=, this, &number] [[gnu::noinline]] () {
        ByteView line;
        std::size_t next = 0;
        switch (take_resp_line(rest, base::limits::kRespHeaderBytesMax, line, next)) {
            case RespLine::kNothingYet:
                return Step::kNothingYet;
            case RespLine::kTooLong:
                return fail(std::string(too_long));
            case RespLine::kBareReturn:
                return fail("expected '\\n' after '\\r' in " + std::string(name));
            case RespLine::kWhole:
                break;
        }
        const auto parsed = parse_resp_integer(line);
        if (!parsed) {
            return fail("invalid " + std::string(name) + ", not an integer");
        }
        number = *parsed;
        at_ += 1 + next;
        return Step::kWhole;
    };
    return slowly();
}

RespRequestDecoder::Step RespRequestDecoder::read_inline() {
    const std::size_t searched = std::min(buffer_.size(), limits_.inline_bytes_max);
    const void* found =
        at_ < searched ? std::memchr(buffer_.data() + at_, '\n', searched - at_) : nullptr;
    if (found == nullptr) {
        if (buffer_.size() >= limits_.inline_bytes_max) {
            return fail("too big inline request" + at_most(limits_.inline_bytes_max));
        }
        at_ = buffer_.size();
        return Step::kNothingYet;
    }
    const std::size_t length = static_cast<const char*>(found) - buffer_.data();
    at_ = length + 1;
    extents_.clear();
    InlineWords words({buffer_.data(), length});  // A CR before the LF is a blank.
    for (;;) {
        ByteView word;
        switch (words.next(word)) {
            case InlineWords::Found::kUnbalancedQuotes:
                return fail("unbalanced quotes in request");
            case InlineWords::Found::kEnd:
                return extents_.empty() ? Step::kAskedNothing : Step::kWhole;
            case InlineWords::Found::kWord:
                break;
        }
        if (extents_.size() == limits_.arguments_max) {
            return fail("too many arguments in an inline request" + at_most(limits_.arguments_max));
        }
        extents_.push_back({static_cast<std::uint32_t>(word.data() - buffer_.data()),
                            static_cast<std::uint32_t>(word.size())});
    }
}

RespArguments RespRequestDecoder::hand_out() {
    const char* start = buffer_.data();
    views_.clear();
    for (const Extent& extent : extents_) {
        views_.emplace_back(start + extent.begin, extent.length);
    }
    buffer_.take(std::exchange(at_, 0));
    return views_;
}

// Frees the memory of a request with many arguments. This must wait for the next find(), because
// the caller holds views until then.
void RespRequestDecoder::give_back_room() {
    views_ = std::vector<ByteView>();  // Assigning {} would keep the capacity.
    if (bulks_missing_ == 0) {
        extents_ = std::vector<Extent>();
    }
}

RespRequestDecoder::Step RespRequestDecoder::fail(std::string what) {
    error_ = {Errc::kInvalid, "Protocol error: " + std::move(what)};
    return Step::kError;
}

}  // namespace distkv::wire
