#include "partition/machine/sum.h"

namespace distkv::partition {

namespace {

constexpr std::size_t kCellsAtOnce = 256;
constexpr std::size_t kSumLoadBytes = std::size_t{256} << 10;

}  // namespace

Task<Result<storage::Checksum>> sum_up(Store& store, GroupState state, const storage::Snapshot& at,
                                       world::Share share) {
    storage::Summer summer;
    if (!state.is_decided()) {
        co_return summer.finish();
    }
    storage::Range rows = storage::slots(state.space(), state.stored_slots());
    for (;;) {
        co_await store.world().pace(share);
        const auto step =
            CO_TRY(storage::checksum(store.engine(), rows, nullptr, at, kCellsAtOnce, summer));
        if (!step.next) {
            co_return summer.finish();
        }
        rows.from = *step.next;
        if (!step.missing.from.empty() || !step.missing.until.empty()) {
            CO_TRY(co_await store.engine().prefetch_ranges({step.missing}, kSumLoadBytes, &at));
        }
    }
}

void fields(auto& f, base::Like<Sum> auto& sum) {
    f.version(1);
    f(sum.index);
    f.fixed(sum.of.high, sum.of.low);
    f(sum.of.keys, sum.keys_counted);
}

Bytes encode(const Sum& sum) {
    return base::to_bytes(sum);
}

Result<Sum> decode_sum(ByteView bytes) {
    return base::from_bytes<Sum>(bytes);
}

}  // namespace distkv::partition
