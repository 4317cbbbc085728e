// An anchor is a file that may be damaged, so the chain in it may be any bytes.
#include "audit/chain.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using distkv::audit::Chain;
    const distkv::base::ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto chain = Chain::decode(bytes)) {
        CHECK(Chain::decode(chain->encode()).value() == *chain);
        CHECK(chain->links.front().at <= chain->until());
    }
    return 0;
}
