// Any bytes decode as news or are refused, without a crash. News encodes to the same bytes.
#include "control/probes/address_gossip.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto news = control::decode_news(bytes)) {
        CHECK(control::decode_news(control::encode(*news)).value() == *news);
    }
    return 0;
}
