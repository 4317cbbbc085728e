
#include "crdt/subjects_test.h"
#include "crdt/types/hyperloglog.h"

namespace distkv::crdt::test {
namespace {

// Uses so few elements that no two share a register. So the counts are exact.
class HyperLogLogSubject final : public TypedSubject<std::optional<std::set<Bytes>>, 200> {
    Command own(base::Rng& rng) override {
        std::vector<Bytes> elements;
        Sketch added;
        for (std::uint64_t i = rng.below(4); i > 0; --i) {
            added.add(elements.emplace_back(std::to_string(rng.below(40))));
        }
        return {texts_of(sketch_merge, added), [=, this](Hlc) {
                    const auto before = content_;
                    content_ = before.value_or(std::set<Bytes>());
                    content_->insert(elements.begin(), elements.end());
                    return text_of(content_ != before);
                }};
    }
    [[nodiscard]] std::string read_own(const KeyState& state, Hlc now) const override {
        return text_of(sketch_of(state, now)->estimate());
    }
    [[nodiscard]] std::string show(const std::optional<std::set<Bytes>>& content) const override {
        return text_of(content ? content->size() : 0);
    }
};

TEST(HyperLogLogProperty, ConvergesAndInTurnIsTheModel) {
    run_all<HyperLogLogSubject>(kSeeds / 10);
}

}  // namespace
}  // namespace distkv::crdt::test
