#include "wire/resp/resp_reply.h"

#include "wire/resp.h"

namespace distkv::wire {
namespace {

using Kind = RespValue::Kind;

constexpr std::size_t kVerbatimFormatBytes = 4;  // "txt:"

std::unexpected<Error> corrupt(std::string what) {
    return fail(Errc::kCorrupt, "a reply with " + std::move(what));
}

std::unexpected<Error> too_many(std::size_t bound, std::string_view what) {
    return corrupt(fmt::format("more than {} {}", bound, what));
}

// Kinds whose first line is the length of the bytes that follow, or the count of the items.
std::optional<Kind> kind_with_bytes(char type) {
    switch (type) {
        case '$':
            return Kind::kBulk;
        case '!':
            return Kind::kError;
        case '=':
            return Kind::kVerbatim;
        default:
            return std::nullopt;
    }
}

std::optional<Kind> kind_with_items(char type) {
    switch (type) {
        case '*':
            return Kind::kArray;
        case '~':
            return Kind::kSet;
        case '>':
            return Kind::kPush;
        case '%':
        case '|':  // An attribute is a map that belongs to the value behind it.
            return Kind::kMap;
        default:
            return std::nullopt;
    }
}

// Kinds that are one line.
std::optional<Kind> kind_of_scalar(char type) {
    constexpr std::string_view kTypes = "+-:,(#_";
    constexpr Kind kKinds[] = {Kind::kSimple,    Kind::kError,   Kind::kInteger, Kind::kReal,
                               Kind::kBigNumber, Kind::kBoolean, Kind::kNull};
    const std::size_t which = kTypes.find(type);
    return which == std::string_view::npos ? std::nullopt : std::optional(kKinds[which]);
}

bool is_big_number(ByteView text) {
    const ByteView digits = text.substr(text.starts_with('-') ? 1 : 0);
    return !digits.empty() && digits.find_first_not_of("0123456789") == ByteView::npos;
}

// Returns false if the line is invalid for a value of this kind.
bool set_scalar(RespValue& value, ByteView line) {
    switch (value.kind) {
        case Kind::kInteger: {
            const auto integer = parse_resp_integer(line);
            value.integer = integer.value_or(0);
            return integer.has_value();
        }
        case Kind::kReal: {
            const auto real = base::to_number<double>(line);
            value.real = real.value_or(0);
            return real.has_value();
        }
        case Kind::kBoolean:
            value.integer = line == "t" ? 1 : 0;
            return line == "t" || line == "f";
        case Kind::kNull:
            return line.empty();
        default:
            value.text = line;
            return value.kind == Kind::kBigNumber ? is_big_number(line) : !line.contains('\n');
    }
}

std::string list(const std::vector<RespValue>& items, bool pairs) {
    std::string out;
    for (std::size_t i = 0; i < items.size(); ++i) {
        out += i == 0 ? "" : pairs && i % 2 == 1 ? ": " : ", ";
        out += to_string(items[i]);
    }
    return out;
}

}  // namespace

Result<std::optional<RespValue>> RespReplyDecoder::next() {
    while (!error_) {
        const auto step = read_value();
        if (!step) {
            error_ = step.error();
            break;
        }
        if (*step == Step::kNothingYet) {
            return std::optional<RespValue>();
        }
        if (*step == Step::kValue && close_what_is_whole()) {
            taken_ = 0;
            items_ = 0;
            return std::optional(std::exchange(value_, {}));
        }
    }
    return std::unexpected(*error_);
}

// Adds the value just read to the innermost open list. That may complete the list, and so on
// outwards. Returns true if the whole reply is complete.
bool RespReplyDecoder::close_what_is_whole() {
    while (!open_.empty()) {
        open_.back().value.items.push_back(std::move(value_));
        if (--open_.back().missing > 0) {
            return false;
        }
        Open whole = std::move(open_.back());
        open_.pop_back();
        if (whole.is_attribute) {
            attributes_ = std::move(whole.value.attributes);  // From an earlier attribute.
            for (RespValue& item : whole.value.items) {
                attributes_.push_back(std::move(item));
            }
            return false;
        }
        value_ = std::move(whole.value);
    }
    return true;
}

Result<RespReplyDecoder::Step> RespReplyDecoder::read_value() {
    if (buffer_.size() == 0) {
        return Step::kNothingYet;
    }
    const char type = *buffer_.data();
    const bool is_length = kind_with_bytes(type) || kind_with_items(type);
    if (!is_length && !kind_of_scalar(type)) {
        return corrupt("the unknown type " + std::to_string(static_cast<unsigned char>(type)));
    }
    const std::size_t bytes_max =
        is_length ? base::limits::kRespHeaderBytesMax : base::limits::kRespReplyLineBytesMax;
    ByteView line;
    std::size_t next = 0;
    switch (take_resp_line(buffer_.view(), bytes_max, line, next, searched_)) {
        case RespLine::kNothingYet:
            searched_ = buffer_.size() - 1;  // The last byte may be the CR.
            return Step::kNothingYet;
        case RespLine::kTooLong:
            return corrupt("a line of more than " + std::to_string(bytes_max) + " bytes");
        case RespLine::kBareReturn:
            return corrupt("a CR without an LF");
        case RespLine::kWhole:
            break;
    }
    const ByteView rest = line.substr(1);
    if (kind_with_bytes(type)) {
        return read_bytes(type, rest, next);
    }
    if (kind_with_items(type)) {
        return read_items(type, rest, next);
    }
    const Step step = TRY(read_scalar(type, rest));
    searched_ = 0;
    buffer_.take(next);
    return step;
}

// Starts a new value_ of this kind, and counts it and its `bytes` against the limits.
Result<void> RespReplyDecoder::begin(Kind kind, std::size_t bytes) {
    taken_ += bytes;
    ++items_;
    if (taken_ > limits_.reply_bytes_max) {
        return too_many(limits_.reply_bytes_max, "bytes");
    }
    if (items_ > limits_.items_max) {
        return too_many(limits_.items_max, "values");
    }
    value_ = {.kind = kind, .attributes = std::exchange(attributes_, {})};
    return {};
}

Result<RespReplyDecoder::Step> RespReplyDecoder::read_scalar(char type, ByteView line) {
    TRY(begin(*kind_of_scalar(type), 1 + line.size() + kEndBytes));
    if (!set_scalar(value_, line)) {
        return corrupt(std::string("a value that '") + type + "' does not announce");
    }
    return Step::kValue;
}

Result<RespReplyDecoder::Step> RespReplyDecoder::read_bytes(char type, ByteView line,
                                                            std::size_t next) {
    const auto announced = parse_resp_integer(line);
    if (type == '$' && announced == -1) {
        TRY(begin(Kind::kNull, next));
        searched_ = 0;
        buffer_.take(next);
        return Step::kValue;
    }
    if (!announced || *announced < 0 || std::cmp_greater(*announced, limits_.reply_bytes_max)) {
        return corrupt("an invalid length");
    }
    const auto length = static_cast<std::size_t>(*announced);
    if (taken_ + next + length + kEndBytes > limits_.reply_bytes_max) {
        return too_many(limits_.reply_bytes_max, "bytes");
    }
    const ByteView rest = buffer_.view().substr(next);
    if (rest.size() < length + kEndBytes) {
        return Step::kNothingYet;
    }
    if (rest.substr(length, kEndBytes) != "\r\n") {
        return corrupt("no CRLF after a bulk of " + std::to_string(length) + " bytes");
    }
    TRY(begin(*kind_with_bytes(type), next + length + kEndBytes));
    value_.text = rest.substr(0, length);
    if (type == '=' && (length < kVerbatimFormatBytes || value_.text[3] != ':')) {
        return corrupt("a verbatim string without a format");
    }
    searched_ = 0;
    buffer_.take(next + length + kEndBytes);
    return Step::kValue;
}

Result<RespReplyDecoder::Step> RespReplyDecoder::read_items(char type, ByteView line,
                                                            std::size_t next) {
    const auto announced = parse_resp_integer(line);
    const bool is_null = type == '*' && announced == -1;
    if (!announced || (*announced < 0 && !is_null) ||
        std::cmp_greater(*announced, limits_.items_max)) {
        return corrupt("an invalid count");
    }
    // An attribute carries along the earlier attributes of the same value.
    TRY(begin(is_null ? Kind::kNull : *kind_with_items(type), next));
    searched_ = 0;
    buffer_.take(next);
    const bool is_attribute = type == '|';
    const std::size_t each = value_.kind == Kind::kMap ? 2 : 1;
    const std::size_t items = is_null ? 0 : each * static_cast<std::size_t>(*announced);
    if (items == 0) {
        if (is_attribute) {
            attributes_ = std::move(value_.attributes);
        }
        return is_attribute ? Step::kOpened : Step::kValue;
    }
    if (open_.size() == limits_.depth_max) {
        return too_many(limits_.depth_max, "levels");
    }
    // The count is untrusted, so reserve nothing: items are appended as they come.
    open_.push_back({std::exchange(value_, {}), items, is_attribute});
    return Step::kOpened;
}

std::string to_string(const RespValue& value) {
    switch (value.kind) {
        case Kind::kNull:
            return "(nil)";
        case Kind::kSimple:
        case Kind::kBigNumber:
            return value.text;
        case Kind::kError:
            return "(error) " + value.text;
        case Kind::kInteger:
            return std::to_string(value.integer);
        case Kind::kReal: {
            char digits[32];
            return {digits, std::to_chars(digits, digits + sizeof digits, value.real).ptr};
        }
        case Kind::kBoolean:
            return value.integer != 0 ? "true" : "false";
        case Kind::kBulk:
        case Kind::kVerbatim:
            return '"' + value.text + '"';
        case Kind::kMap:
            return "{" + list(value.items, true) + "}";
        case Kind::kArray:
        case Kind::kSet:
        case Kind::kPush:
            break;
    }
    return "[" + list(value.items, false) + "]";
}

}  // namespace distkv::wire
