// Any bytes are decoded or refused, without a crash. What is decoded encodes to the same bytes.

#include "model/request.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto reply = model::decode_reply(bytes)) {
        CHECK(model::encode(*reply) == bytes);
        CHECK(!reply->watched_changed || reply->answers.empty());
    }
    return 0;
}
