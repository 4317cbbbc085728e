#include "wire/http/http_writer.h"

namespace distkv::wire {
namespace {

constexpr ByteView kEnd = "\r\n";

bool is_control(char byte) {
    const auto value = static_cast<unsigned char>(byte);
    return (value < ' ' && byte != '\t') || value == 0x7f;
}

void append_field(Bytes& out, ByteView name, ByteView value) {
    CHECK(is_token(name), name);
    out += name;
    out += ": ";
    const std::size_t at = out.size();
    out += value;
    if (!MUTANT(http_writes_what_it_is_told)) {
        std::replace_if(out.begin() + static_cast<std::ptrdiff_t>(at), out.end(), is_control, ' ');
    }
    out += kEnd;
}

void append_fields(Bytes& out, HttpFields fields) {
    for (const HttpField& field : fields) {
        CHECK(!same_name(field.name, "Content-Length") &&
                  !same_name(field.name, "Transfer-Encoding") &&
                  !same_name(field.name, "Connection"),
              field.name);
        append_field(out, field.name, field.value);
    }
}

void append_status_line(Bytes& out, int status) {
    CHECK(status >= 100 && status <= 999);
    out += "HTTP/1.1 ";
    out += std::to_string(status);
    out += ' ';
    out += reason_of(status);
    out += kEnd;
}

// Omits the field if the default of the client's HTTP version is right.
void append_connection(Bytes& out, const HttpManner& manner) {
    if (!manner.keep_alive) {
        append_field(out, "Connection", "close");
    } else if (manner.is_1_0) {
        append_field(out, "Connection", "keep-alive");
    }
}

}  // namespace

void append_http_answer(Bytes& out, const HttpAnswer& answer) {
    append_status_line(out, answer.status);
    append_fields(out, answer.fields);
    append_connection(out, answer.manner);
    // RFC 9110 8.6: 204 has no length, and that of a 304 would describe the body of a GET.
    const bool bodiless = answer.status == 204 || answer.status == 304;
    if (!bodiless) {
        append_field(out, "Content-Length", std::to_string(answer.body.size()));
    }
    out += kEnd;
    if (!bodiless && !answer.manner.head_only) {
        out += answer.body;
    }
}

void HttpStreamWriter::begin(Bytes& out, const HttpAnswer& answer) {
    manner_ = answer.manner;
    manner_.keep_alive = manner_.keep_alive && !manner_.is_1_0;
    append_status_line(out, answer.status);
    append_fields(out, answer.fields);
    append_connection(out, manner_);
    if (!manner_.is_1_0) {
        append_field(out, "Transfer-Encoding", "chunked");
    }
    out += kEnd;
}

void HttpStreamWriter::piece(Bytes& out, ByteView bytes) {
    if (bytes.empty() || manner_.head_only) {
        return;  // An empty chunk would end the body.
    }
    if (manner_.is_1_0) {
        out += bytes;
        return;
    }
    char digits[16];
    const char* end = std::to_chars(digits, digits + sizeof digits, bytes.size(), 16).ptr;
    out.append(digits, end - digits);
    out += kEnd;
    out += bytes;
    out += kEnd;
}

void HttpStreamWriter::end(Bytes& out) {
    if (!manner_.is_1_0 && !manner_.head_only) {
        out += "0\r\n\r\n";
    }
}

void append_http_ask(Bytes& out, const HttpAsk& ask) {
    CHECK(is_token(ask.method), ask.method);
    CHECK(std::ranges::none_of(
        ask.target, [](char byte) { return is_control(byte) || byte == ' ' || byte == '\t'; }));
    out += ask.method;
    out += ' ';
    out += ask.target;
    out += " HTTP/1.1\r\n";
    append_field(out, "Host", ask.host);
    append_fields(out, ask.fields);
    if (!ask.body.empty() || ask.method == "POST" || ask.method == "PUT") {
        append_field(out, "Content-Length", std::to_string(ask.body.size()));
    }
    out += kEnd;
    out += ask.body;
}

}  // namespace distkv::wire
