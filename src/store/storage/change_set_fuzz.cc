// Any change set from a log or a peer is refused, or keeps its meaning when it is encoded again.
#include "storage/change_set.h"

#include "storage/inspect.h"
#include "storage/key_change_test.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto changes = storage::decode_change_set(bytes, {1})) {
        const auto again = storage::decode_change_set(storage::encode_change_set(*changes), {1});
        CHECK(again.has_value() && *again == *changes);
        for (const storage::Batch::Change& change : storage::to_batch(*changes).changes()) {
            const auto key = storage::decode_version_key(change.key);
            CHECK(key.has_value());
        }
    }
    // Also read the input as a row: the first half is its name, and the rest is its value.
    storage::Inspection inspection;
    inspection.row(bytes.substr(0, size / 2), bytes.substr(size / 2));
    return 0;
}
