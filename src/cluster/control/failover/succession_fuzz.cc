#include "control/failover/succession.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    if (const auto survivors =
            control::decode_survivors({reinterpret_cast<const char*>(data), size})) {
        CHECK(control::decode_survivors(control::encode(*survivors)).value() == *survivors);
    }
    return 0;
}
