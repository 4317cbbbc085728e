// The first byte says how the rest is split; whatever the split, the same values must come out.
#include "wire/resp/resp_reply.h"

namespace {

using distkv::base::ByteView;
using distkv::wire::RespReplyDecoder;
using distkv::wire::RespValue;

// Describes a value completely. Values are compared by this text, because NaN equals nothing.
std::string described(const RespValue& value) {
    std::string out = std::to_string(static_cast<int>(value.kind)) + to_string(value);
    for (const RespValue& item : value.items) {
        out += "/" + described(item);
    }
    for (const RespValue& item : value.attributes) {
        out += "|" + described(item);
    }
    return out;
}

std::string told_in(ByteView stream, std::size_t piece) {
    RespReplyDecoder decoder({.reply_bytes_max = 3000, .items_max = 200, .depth_max = 5});
    std::string told;
    while (!stream.empty()) {
        decoder.feed(stream.substr(0, piece));
        stream.remove_prefix(std::min(piece, stream.size()));
        for (;;) {
            const auto next = decoder.next();
            if (!next) {
                return told + "error " + next.error().detail;
            }
            if (!*next) {
                break;
            }
            told += described(**next) + "\n";
        }
    }
    return told;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size > 0) {
        const ByteView stream(reinterpret_cast<const char*>(data) + 1, size - 1);
        CHECK(told_in(stream, std::size_t{data[0]} + 1) == told_in(stream, stream.size() + 1));
    }
    return 0;
}
