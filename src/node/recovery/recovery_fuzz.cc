// Any remnant, with the recovery in it, is read or refused; planning from it never crashes.
#include "node/recovery/recovery.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    if (const auto survivor =
            node::decode_survivor_state({reinterpret_cast<const char*>(data), size})) {
        CHECK(node::decode_survivor_state(node::encode(*survivor)).value() == *survivor);
        static_cast<void>(node::plan_recovery({*survivor}, {1}, {}));
    }
    return 0;
}
