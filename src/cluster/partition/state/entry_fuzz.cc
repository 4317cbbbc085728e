// Any log entry is refused, or keeps its meaning when it is encoded again.
#include "partition/state/entry.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    for (const ByteView one : partition::unbundle(bytes).value_or(std::vector<ByteView>())) {
        if (const auto entry = partition::decode_entry(one, {1})) {
            CHECK(partition::encode(*entry) == one);
        }
        if (partition::Skimmed skimmed; partition::skim_entry(one, skimmed)) {
            base::Encoder again;
            partition::encode(skimmed.entry, again, skimmed.views);
            CHECK(again.view() == one);
        }
    }
    return 0;
}
