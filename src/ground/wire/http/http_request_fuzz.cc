// The first byte says how the rest is split. Any split must give the same requests. Their targets
// and tags are parsed too. Each body is framed again on its own, and must decode to the same bytes.
#include "wire/http.h"
#include "wire/http/http_message.h"
#include "wire/http/http_target.h"
#include "wire/http/http_writer.h"
#include "wire/json.h"

namespace {

using namespace distkv;
using wire::HttpRequest;
using wire::HttpRequestDecoder;

void check_parts(const HttpRequest& request) {
    if (const auto target = wire::parse_http_target(request.target)) {
        Bytes text;
        for (const Bytes& segment : target->segments) {
            wire::append_path_segment(text, segment);
        }
        text += text.empty() ? "/" : "";
        for (const auto& [name, value] : target->query) {
            wire::append_query_parameter(text, name, value);
        }
        const auto again = wire::parse_http_target(text);
        // The path "/" has no segment, so one empty segment cannot be written.
        CHECK(again && again->query == target->query);
        CHECK(again->segments == target->segments || text.starts_with("/?") || text == "/");
    }
    for (const wire::HttpField& field : request.fields) {
        if (const auto tags = wire::parse_entity_tags(field.value)) {
            for (const wire::EntityTag& tag : tags->tags) {
                CHECK(wire::parse_entity_tags(to_text(tag)).value().match_weakly(tag));
            }
        }
    }
    Bytes ignored;
    wire::append_json_string(ignored, request.body);
    Bytes ask;
    wire::append_http_ask(ask, {.method = "PUT", .host = "h", .body = request.body});
    HttpRequestDecoder decoder;
    decoder.feed(ask);
    HttpRequest again;
    CHECK(request.body.empty() || decoder.find(again) == HttpRequestDecoder::Found::kHead);
    CHECK(decoder.find(again) == HttpRequestDecoder::Found::kRequest);
    CHECK(again.body == request.body);
}

std::string asked_in(ByteView stream, std::size_t piece) {
    HttpRequestDecoder decoder({.start_line_bytes_max = 100,
                                .field_bytes_max = 200,
                                .fields_max = 8,
                                .body_bytes_max = 300});
    std::string asked;
    while (!stream.empty()) {
        decoder.feed(stream.substr(0, piece));
        stream.remove_prefix(std::min(piece, stream.size()));
        HttpRequest request;
        HttpRequestDecoder::Found found{};
        while ((found = decoder.find(request)) != HttpRequestDecoder::Found::kNothingYet) {
            if (found == HttpRequestDecoder::Found::kError) {
                return asked + "error " + decoder.error().what;
            }
            if (found == HttpRequestDecoder::Found::kHead) {
                asked.append(request.waits ? "waits " : "sends ").append(request.target) += '\n';
                continue;
            }
            check_parts(request);
            asked.append(request.method).append(" ").append(request.target);
            for (const wire::HttpField& field : request.fields) {
                asked.append("|").append(field.name).append("=").append(field.value);
            }
            asked.append("|").append(request.body).append(request.manner.keep_alive ? "\n" : ".");
        }
    }
    return asked;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size > 0) {
        const ByteView stream(reinterpret_cast<const char*>(data) + 1, size - 1);
        CHECK(asked_in(stream, std::size_t{data[0]} + 1) == asked_in(stream, stream.size() + 1));
    }
    return 0;
}
