#include "wire/http/http_request.h"

#include "base/digits.h"

namespace distkv::wire {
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

}  // namespace distkv::wire
