#include "wire/resp/resp_writer.h"

namespace distkv::wire {
namespace {

constexpr std::size_t kHeaderBytesMax = 1 + 20 + 2;  // Type, 64 bits in decimal, CR LF.

// "$12\r\n", written to a place with room for kHeaderBytesMax. Returns its end.
template <class Integer>
char* write_header(char* to, char type, Integer value) {
    *to++ = type;
    if (value >= 0 && value <= 9) {  // The common case.
        *to++ = static_cast<char>('0' + value);
    } else {
        to = std::to_chars(to, to + kHeaderBytesMax - 3, value).ptr;
    }
    *to++ = '\r';
    *to++ = '\n';
    return to;
}

template <class Integer>
void append_header(Bytes& out, char type, Integer value) {
    char text[kHeaderBytesMax];
    out.append(text, write_header(text, type, value) - text);
}

bool has_line_end(ByteView text) {
    return text.find_first_of("\r\n") != ByteView::npos;
}

}  // namespace

void RespWriter::header(char type, std::uint64_t count) {
    append_header(out_, type, count);
}

void RespWriter::line(char type, ByteView text) {
    const std::size_t at = out_.size() + 1;
    out_ += type;
    out_ += text;
    if (has_line_end(text)) {
        for (std::size_t i = at; i < out_.size(); ++i) {
            const bool ends_line = out_[i] == '\r' || out_[i] == '\n';
            out_[i] = ends_line ? ' ' : out_[i];
        }
    }
    out_ += "\r\n";
}

void RespWriter::simple(ByteView text) {
    line('+', text);
}

// Scripts may send errors without a code. Those count as ERR.
void RespWriter::note_error(ByteView code_and_text) {
    constexpr std::size_t kCodeBytesMax = 32;
    const std::size_t end = code_and_text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    const bool has_code = end > 0 && end <= kCodeBytesMax && code_and_text[end] == ' ';
    codes_.emplace_back(has_code ? code_and_text.substr(0, end) : "ERR");
}

void RespWriter::error(ByteView code_and_text) {
    note_error(code_and_text);
    line('-', code_and_text);
}

void RespWriter::integer(std::int64_t value) {
    append_header(out_, ':', value);
}

void RespWriter::bulk(ByteView bytes) {
    append_header(out_, '$', bytes.size());
    out_ += bytes;
    out_ += "\r\n";
}

void RespWriter::null() {
    out_ += version_ == RespVersion::k3 ? "_\r\n" : "$-1\r\n";
}

void RespWriter::null_array() {
    out_ += version_ == RespVersion::k3 ? "_\r\n" : "*-1\r\n";
}

void RespWriter::boolean(bool value) {
    if (version_ == RespVersion::k2) {
        integer(value ? 1 : 0);
        return;
    }
    out_ += value ? "#t\r\n" : "#f\r\n";
}

void RespWriter::real(double value) {
    char digits[32];
    ByteView text = "nan";  // Without the sign that a machine may give it.
    if (!std::isnan(value)) {
        const char* end =
            std::to_chars(digits, digits + sizeof digits, value, std::chars_format::general, 17)
                .ptr;
        text = {digits, static_cast<std::size_t>(end - digits)};
    }
    version_ == RespVersion::k3 ? line(',', text) : bulk(text);
}

void RespWriter::big_number(ByteView digits) {
    version_ == RespVersion::k3 ? line('(', digits) : bulk(digits);
}

void RespWriter::verbatim(ByteView format, ByteView text) {
    if (version_ == RespVersion::k2) {
        bulk(text);
        return;
    }
    CHECK(format.size() == 3);
    header('=', format.size() + 1 + text.size());
    out_ += format;
    out_ += ':';
    out_ += text;
    out_ += "\r\n";
}

void RespWriter::map(std::size_t pairs) {
    version_ == RespVersion::k3 ? header('%', pairs) : header('*', 2 * pairs);
}

void RespWriter::set(std::size_t items) {
    header(version_ == RespVersion::k3 ? '~' : '*', items);
}

void RespWriter::push(std::size_t items) {
    header(version_ == RespVersion::k3 ? '>' : '*', items);
}

bool RespWriter::attribute(std::size_t pairs) {
    if (version_ == RespVersion::k2) {
        return false;
    }
    header('|', pairs);
    return true;
}

}  // namespace distkv::wire
