// The first byte says how the rest is split. Any split must give the same result. The full decoder
// is stricter, and must agree with the skimmer until it stops.
#include "load/resp_skim.h"

#include "wire/resp/resp_reply.h"

namespace {

using distkv::base::ByteView;
using distkv::load::RespSkimmer;
using distkv::wire::RespReplyDecoder;
using distkv::wire::RespValue;

// Returns a character for each reply, and '!' for an error that ends the stream.
std::string types_in(ByteView stream, std::size_t piece, std::string& lines) {
    RespSkimmer skimmer;
    std::string types;
    for (; !stream.empty(); stream.remove_prefix(std::min(piece, stream.size()))) {
        ByteView in = stream.substr(0, piece);
        for (;;) {
            const auto reply = skimmer.next(in);
            if (!reply) {
                return types + "!";
            }
            if (!*reply) {
                CHECK(in.empty());
                break;
            }
            types += (*reply)->is_null ? '_' : (*reply)->type;
            lines.append((*reply)->line).append("\n");
        }
    }
    return types;
}

char type_of(const RespValue& value) {
    switch (value.kind) {
        case RespValue::Kind::kNull:
            return '_';
        case RespValue::Kind::kSimple:
            return '+';
        case RespValue::Kind::kError:
            return '-';
        case RespValue::Kind::kInteger:
            return ':';
        case RespValue::Kind::kBulk:
            return '$';
        case RespValue::Kind::kArray:
            return '*';
        default:
            return '?';  // A type of RESP3.
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) {
        return 0;
    }
    const ByteView stream(reinterpret_cast<const char*>(data) + 1, size - 1);
    std::string lines;
    std::string lines_of_pieces;
    const std::string types = types_in(stream, stream.size() + 1, lines);
    CHECK(types_in(stream, std::size_t{data[0]} + 1, lines_of_pieces) == types);
    CHECK(lines == lines_of_pieces);

    RespReplyDecoder decoder;
    decoder.feed(stream);
    for (std::size_t i = 0;; ++i) {
        const auto value = decoder.next();
        if (!value || !*value || types[i] == '!') {
            return 0;  // The decoder is stricter, or the reply is RESP3.
        }
        CHECK(i < types.size() && types[i] == type_of(**value));
    }
}
