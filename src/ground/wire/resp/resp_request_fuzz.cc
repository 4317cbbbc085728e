// The first byte says how the rest is split, and whether a stranger sent it. Any split must give
// the same requests. Each request must also survive being encoded and decoded again.
#include "wire/resp/resp_request.h"

#include "wire/resp.h"

namespace {

using distkv::base::Bytes;
using distkv::base::ByteView;
using distkv::wire::RespArguments;
using distkv::wire::RespLimits;
using distkv::wire::RespRequestDecoder;

struct Asked {
    Bytes requests;  // Encoded again.
    std::string error;

    bool operator==(const Asked&) const = default;
};

Asked asked_in(ByteView stream, std::size_t piece, RespLimits limits) {
    RespRequestDecoder decoder(limits);
    Asked asked;
    while (!stream.empty()) {
        decoder.feed(stream.substr(0, piece));
        stream.remove_prefix(std::min(piece, stream.size()));
        RespArguments request;
        RespRequestDecoder::Found found{};
        while ((found = decoder.find(request)) == RespRequestDecoder::Found::kRequest) {
            CHECK(!request.empty());
            CHECK(request.size() <= limits.arguments_max);
            distkv::wire::append_resp_request(asked.requests, request);
        }
        if (found == RespRequestDecoder::Found::kError) {
            asked.error = decoder.error().detail;
            break;
        }
    }
    return asked;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) {
        return 0;
    }
    const ByteView stream(reinterpret_cast<const char*>(data) + 1, size - 1);
    const RespLimits limits = data[0] % 2 == 0 ? RespLimits{} : RespLimits::for_strangers();
    const Asked whole = asked_in(stream, stream.size() + 1, limits);
    CHECK(asked_in(stream, std::size_t{data[0]} / 2 + 1, limits) == whole);
    const Asked again = asked_in(whole.requests, whole.requests.size() + 1, RespLimits{});
    CHECK(again.error.empty());
    CHECK(again.requests == whole.requests);
    return 0;
}
