#include "wire/resp/inline_words.h"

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

}  // namespace distkv::wire
