// Any bytes are an orphan that can be written again, or are refused.
#include "orphans/orphan.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    if (const auto orphan = orphans::decode_orphan({reinterpret_cast<const char*>(data), size})) {
        CHECK(orphans::decode_orphan(orphans::encode(*orphan)).value() == *orphan);
    }
    return 0;
}
