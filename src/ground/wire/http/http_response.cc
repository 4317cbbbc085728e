#include "wire/http/http_response.h"

#include "base/digits.h"

namespace distkv::wire {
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
