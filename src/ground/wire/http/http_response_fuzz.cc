// The first byte says how the rest is split, whether the connection then closes, and whether the
// request was a HEAD. Any split must give the same responses.
#include "wire/http/http_message.h"

namespace {

using distkv::base::ByteView;
using distkv::wire::HttpField;
using distkv::wire::HttpResponseDecoder;

// Returns false if no more responses can follow.
bool drain(HttpResponseDecoder& decoder, std::string& told) {
    for (;;) {
        const auto next = decoder.next();
        if (!next) {
            told += "error " + next.error().detail;
            return false;
        }
        if (!*next) {
            return true;
        }
        told += std::to_string((*next)->status) + ((*next)->keep_alive ? " " : ".");
        for (const HttpField& field : (*next)->fields) {
            told.append(field.name).append("=").append(field.value).append("|");
        }
        told.append((*next)->body).append("\n");
    }
}

std::string told_in(ByteView stream, std::size_t piece, bool closes, bool head_only) {
    HttpResponseDecoder decoder({.start_line_bytes_max = 100,
                                 .field_bytes_max = 200,
                                 .fields_max = 8,
                                 .body_bytes_max = 300});
    if (head_only) {
        decoder.expect_head_only();
    }
    std::string told;
    while (!stream.empty()) {
        decoder.feed(stream.substr(0, piece));
        stream.remove_prefix(std::min(piece, stream.size()));
        if (!drain(decoder, told)) {
            return told;
        }
    }
    if (closes) {
        decoder.close();
        drain(decoder, told);
    }
    return told;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size > 0) {
        const bool closes = data[0] % 2 == 1;
        const bool head_only = data[0] / 2 % 2 == 1;
        const ByteView stream(reinterpret_cast<const char*>(data) + 1, size - 1);
        CHECK(told_in(stream, std::size_t{data[0]} / 4 + 1, closes, head_only) ==
              told_in(stream, stream.size() + 1, closes, head_only));
    }
    return 0;
}
