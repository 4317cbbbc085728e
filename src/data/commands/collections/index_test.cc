#include "commands/collections/index.h"

#include <gtest/gtest.h>

namespace distkv::commands {
namespace {

using base::Rng;

struct Shape {
    const char* name;
    std::size_t size;  // The index grows to this size.
    Bytes (*draw)(Rng& rng);
};

Bytes short_key(Rng& rng) {
    constexpr char kBytes[] = {'\0', 'a', 'b', '\xff'};
    Bytes key(rng.below(12), '\0');
    std::ranges::generate(key, [&] { return kBytes[rng.below(4)]; });
    return key;
}

// These keys differ only at their ends, so separators cannot be short.
Bytes long_key(Rng& rng) {
    return Bytes(700, 'x') + short_key(rng);
}

Bytes any_key(Rng& rng) {
    const std::size_t length = rng.below(20) == 0 ? base::limits::kElementBytesMax : 0;
    return short_key(rng) + Bytes(length, 'x') + short_key(rng);
}

class IndexBesideSet : public testing::TestWithParam<Shape> {
protected:
    void SetUp() override { keys_.begin({1}, {{1}, {model::RegionId{1}, 1}}); }

    void insert() {
        const Bytes key = GetParam().draw(rng_);
        ASSERT_EQ(index_.insert(key).value(), model_.insert(key).second);
    }

    // Often erases the first key, which empties whole nodes.
    void erase() {
        const auto near = model_.lower_bound(GetParam().draw(rng_));
        const auto gone = near == model_.end() || rng_.below(3) == 0 ? model_.begin() : near;
        ASSERT_TRUE(index_.erase(*gone).has_value());
        model_.erase(gone);
    }

    void erase_range() {
        const std::size_t from = rng_.below(3) == 0 ? 0 : rng_.below(model_.size());
        const std::size_t count = 1 + rng_.below(std::min<std::size_t>(model_.size() - from, 400));
        ASSERT_TRUE(index_.erase_range(from, count).has_value());
        model_.erase(std::next(model_.begin(), from), std::next(model_.begin(), from + count));
        ASSERT_TRUE(std::ranges::equal(index_.range(0, index_.size().value()).value(), model_));
    }

    void compare() {
        const Bytes key = GetParam().draw(rng_);
        const auto first = model_.lower_bound(key);
        const auto rank = static_cast<std::size_t>(std::distance(model_.begin(), first));
        ASSERT_EQ(index_.rank(key).value(), rank);
        const std::size_t count = rng_.below(model_.size() - rank + 1);
        ASSERT_TRUE(std::ranges::equal(index_.range(rank, count).value(),
                                       std::ranges::subrange(first, std::next(first, count))));
    }

    void change_until(std::size_t size) {
        while (model_.size() != size && !HasFailure()) {
            const bool grows = (model_.size() < size) == (rng_.below(4) != 0);
            grows || model_.empty() ? insert() : erase();
            if (rng_.below(8) == 0) {
                compare();
            }
        }
    }

    Rng rng_{1};
    const crdt::KeyState nothing_;
    WholeKeys source_{[this](ByteView) { return &nothing_; }};
    Workspace keys_{source_};
    OpenKey& key_ = *keys_.open("key").value();
    Index index_{keys_, key_, crdt::Type::kList};
    std::set<Bytes> model_;
};

TEST_P(IndexBesideSet, AgreesWhileItGrowsAndShrinks) {
    for (int round = 0; round < 2; ++round) {
        change_until(GetParam().size);
        EXPECT_GE(index_.read(Index::kRoot).value()->height(), 2);
        change_until(1);
        EXPECT_EQ(index_.read(Index::kRoot).value()->height(), 0);
        change_until(0);
        for (const auto& [name, node] : key_.parts) {
            ASSERT_FALSE(crdt::shows(node.cells.all(), {})) << "a node is left behind";
        }
    }
}

TEST_P(IndexBesideSet, AgreesWhenItIsFilledFromItsEnd) {
    while (model_.size() < GetParam().size) {
        model_.insert(GetParam().draw(rng_));
    }
    for (const Bytes& key : model_) {
        ASSERT_TRUE(index_.insert(key).value());
    }
    change_until(GetParam().size + 100);
    change_until(0);
}

TEST_P(IndexBesideSet, AgreesWhenRangesAreErased) {
    change_until(GetParam().size);
    EXPECT_FALSE(index_.erase_range(model_.size(), 1));
    while (!model_.empty() && !HasFailure()) {
        erase_range();
        compare();
    }
    for (const auto& [name, part] : key_.parts) {
        EXPECT_TRUE(part.node->empty()) << "a node is left behind";
    }
}

TEST(NodeOfIndex, RefusesBytesThatEndWithinAnEntryOrPadANumber) {
    NodeBytes node(1);
    node.insert(0, {.sort_key = "key", .child = 300, .count = 70'000});
    const Bytes bytes = std::move(node).take();
    EXPECT_EQ(NodeBytes::of(bytes)->child(0), 300U);
    EXPECT_EQ(NodeBytes::of(bytes)->count(0), 70'000U);
    constexpr std::size_t kHeadBytes = 3;
    for (std::size_t size = kHeadBytes + 1; size < bytes.size(); ++size) {
        EXPECT_FALSE(NodeBytes::of(bytes.substr(0, size))) << size;
    }
    EXPECT_FALSE(NodeBytes::of(Bytes("\1\0\0\x81\0k", 6)));
}

INSTANTIATE_TEST_SUITE_P(Index, IndexBesideSet,
                         testing::Values(Shape{"Short", 4000, short_key},
                                         Shape{"Long", 1000, long_key},

                                         Shape{"Mixed", 1000, any_key}),
                         [](const auto& each) { return each.param.name; });

}  // namespace
}  // namespace distkv::commands
