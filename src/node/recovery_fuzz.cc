// Any remnant, with the recovery in it, is read or refused; planning from it never crashes.
#include "node/recovery.h"

#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    if (const auto remnant = node::decode_remnant({reinterpret_cast<const char*>(data), size})) {
        CHECK(node::decode_remnant(node::encode(*remnant)).value() == *remnant);
        static_cast<void>(node::plan_recovery({*remnant}, {1}, {}));
    }
    return 0;
}
