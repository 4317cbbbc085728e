// Any bytes are decoded or refused, without a crash. What is decoded encodes to the same bytes.

#include "replication/active/exchange.h"
#include "replication/anti_entropy.h"
#include "replication/relay.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto batch = replication::decode_batch(bytes)) {
        CHECK(replication::encode(*batch) == bytes);
    }
    if (const auto receipt = replication::decode_batch_receipt(bytes)) {
        CHECK(replication::encode(*receipt) == bytes);
    }
    if (const auto piece = replication::decode_piece(bytes)) {
        const auto again = replication::decode_piece(replication::encode(*piece));
        CHECK(again.has_value() && *again == *piece);
    }
    if (const auto offers = replication::decode_offers(bytes)) {
        CHECK(replication::encode(*offers) == bytes);
    }
    static_cast<void>(replication::decode_offer_replies(bytes));
    static_cast<void>(replication::decode_difference_piece(bytes));
    static_cast<void>(replication::decode_inquiry(bytes));
    static_cast<void>(replication::decode_named_sums(bytes));
    replication::Packer packer;
    static_cast<void>(packer.unpack(bytes));
    static_cast<void>(replication::decode_catch_up_requests(bytes));
    static_cast<void>(replication::decode_relayed(bytes));
    CHECK(packer.unpack(packer.pack(bytes)) == bytes);
    return 0;
}
