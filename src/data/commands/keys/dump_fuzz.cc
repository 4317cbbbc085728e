// Any payload of RESTORE is refused or decoded, without a crash. A decoded value can be written,
// and reads back with the same type and size.
#include "commands/keys/dump.h"

#include "base/crc32c.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    static_cast<void>(commands::decode_dump(bytes));

    base::Encoder payload;  // No fuzzer guesses a checksum.
    payload.raw("DKV\x01");
    payload.raw(bytes);
    payload.fixed(base::crc32c(payload.view()));
    const auto value = commands::decode_dump(payload.view());
    if (!value) {
        return 0;
    }
    const crdt::KeyState nothing;
    commands::WholeKeys source([&](ByteView) { return &nothing; });
    commands::Workspace keys(source);
    keys.begin({1}, {.hlc = {1}, .origin = {model::RegionId{1}, 1}});
    CHECK(commands::replace_value(keys, "key", *value).has_value());
    const auto written = commands::whole_value_of(keys, "key");
    CHECK(written.has_value());
    CHECK(written->type == value->type);
    CHECK(written->bytes == value->bytes);
    CHECK(written->items.size() == value->items.size());
    return 0;
}
