#include "partition/sum.h"

#include "base/codec.h"

namespace distkv::partition {

namespace {

constexpr std::uint8_t kVersion = 1;
constexpr std::size_t kCellsAtOnce = 500;
constexpr std::size_t kBringBytes = std::size_t{256} << 10;

}  // namespace

world::Task<base::Result<storage::Checksum>> sum_up(Store& store, GroupState state,
                                                    model::VersionVector seen,
                                                    const storage::Snapshot& at,
                                                    time::Duration pause) {
    storage::Summer summer;
    if (!state.is_decided()) {
        co_return summer.finish();
    }
    storage::Range rows = storage::slots(state.space(), state.slots);
    for (;;) {
        const auto step =
            CO_TRY(storage::checksum(store.engine(), rows, seen, at, kCellsAtOnce, summer));
        if (!step.next) {
            co_return summer.finish();
        }
        rows.from = *step.next;
        if (!step.missing.from.empty() || !step.missing.until.empty()) {
            CO_TRY(co_await store.engine().prefetch_ranges({step.missing}, kBringBytes, &at));
        }
        co_await store.world().sleep_for(pause);
    }
}

base::Bytes encode(const Sum& sum) {
    base::Encoder out;
    out.fixed(kVersion);
    out.varint(sum.index);
    out.fixed(sum.of.high);
    out.fixed(sum.of.low);
    out.varint(sum.of.keys);
    out.varint(sum.keys_counted);
    return std::move(out).take();
}

base::Result<Sum> decode_sum(base::ByteView bytes) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kVersion)));
    Sum sum{.index = TRY(in.varint()), .of = {}, .keys_counted = 0};
    sum.of.high = TRY(in.fixed<std::uint64_t>());
    sum.of.low = TRY(in.fixed<std::uint64_t>());
    sum.of.keys = TRY(in.varint());
    sum.keys_counted = TRY(in.varint());
    TRY(in.finish());
    return sum;
}

}  // namespace distkv::partition
