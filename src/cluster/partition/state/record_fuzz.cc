// Any record from an engine or a snapshot is refused, or keeps its meaning and behaviour when it is
// encoded again.
#include "partition/state/record.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    auto record = partition::decode_record(bytes);
    if (!record) {
        return 0;
    }
    CHECK(partition::encode(*record) == bytes);
    for (const std::uint64_t sequence : {1U, 300U, 70'000U}) {
        const model::ProposalId id{1, 1, sequence};
        if (const auto known = record->remembered.find(id); known && !*known) {
            record->remembered.add(id, sequence / 2, time::Hlc{sequence << 12U}, "answer");
        }
        const auto after = record->remembered.find(id);
        CHECK(!after.has_value() || after->has_value());
    }
    const auto again = partition::decode_record(partition::encode(*record));
    CHECK(again.has_value() && *again == *record);
    return 0;
}
