// Any bytes are decoded or refused, without a crash. What is decoded encodes to the same bytes.

#include <cstddef>
#include <cstdint>

#include "base/check.h"
#include "stream/relay.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const base::ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto parcel = stream::decode_parcel(bytes)) {
        CHECK(stream::encode(*parcel) == bytes);
    }
    if (const auto receipt = stream::decode_parcel_reply(bytes)) {
        CHECK(stream::encode(*receipt) == bytes);
    }
    if (const auto piece = stream::decode_piece(bytes)) {
        const auto again = stream::decode_piece(stream::encode(*piece));
        CHECK(again.has_value() && *again == *piece);
    }
    stream::Packer packer;
    static_cast<void>(packer.unpack(bytes));
    static_cast<void>(stream::decode_catch_up_requests(bytes));
    static_cast<void>(stream::decode_relayed(bytes));
    CHECK(packer.unpack(packer.pack(bytes)) == bytes);
    return 0;
}
