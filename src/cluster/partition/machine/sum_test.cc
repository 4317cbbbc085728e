#include "partition/machine/sum.h"

#include <gtest/gtest.h>

#include "partition/leader_test.h"
#include "storage/key_change_test.h"

namespace distkv::partition {
namespace {

using namespace test;

TEST(Sum, FindsARowOfAnOriginThatHasNeverWritten) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const GroupState state = leader.store.find(kGroup)->now().state;
        const crdt::Cell cell{.dot = {{1}, {{9}, 9}}, .kind = crdt::Kind::kValue, .value = "v"};
        storage::Batch batch;
        storage::add_to(batch, {.name = {state.space(), state.slots.from, "stray"},
                                .effects = {{.cell = cell}}});
        EXPECT_TRUE(leader.store.engine().apply(batch).has_value());
        const auto snapshot = leader.store.engine().snapshot();
        const auto sum = co_await sum_up(leader.store, state, *snapshot, world::Share::kHalf);
        EXPECT_EQ(sum.value().keys, 1);
    });
}

TEST(Sum, GoldenBytes) {
    const Sum sum{.index = 300, .of = {.high = 1, .low = 2, .keys = 3}, .keys_counted = 4};
    const Bytes bytes("\x01\xac\x02\x01\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0\x03\x04", 21);
    EXPECT_EQ(encode(sum), bytes);
    EXPECT_EQ(decode_sum(bytes).value(), sum);
    EXPECT_FALSE(sum.is_sound());
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        EXPECT_FALSE(decode_sum(bytes.substr(0, size)).has_value());
    }
}

}  // namespace
}  // namespace distkv::partition
