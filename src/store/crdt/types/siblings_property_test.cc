
#include "crdt/subjects_test.h"
#include "crdt/types/siblings.h"

namespace distkv::crdt::test {
namespace {

// The values, by the order in which they were written.
using Numbered = std::map<std::uint64_t, Bytes>;

class SiblingsSubject final : public TypedSubject<Numbered, 200> {
    Command own(base::Rng& rng) override {
        if (rng.below(3) == 0) {
            return {.run = [this](const KeyState& state,
                                  const Writer& writer) -> Result<Outcome<std::string>> {
                        const Siblings found = TRY(read_siblings(state, "key", writer.dot.hlc));
                        contexts_.push_back(found.context);
                        return Outcome<std::string>{testing::PrintToString(found.values), {}};
                    },
                    .model =
                        [this](Hlc) {
                            covered_.push_back(last_);
                            return show(content_);
                        }};
        }
        const bool blind = contexts_.empty() || rng.below(3) == 0;
        // Prefer a recent context.
        const std::size_t back =
            blind ? 0 : 1 + rng.below(std::min<std::size_t>(contexts_.size(), 4));
        const std::size_t which = contexts_.size() - back;
        const std::string value = std::to_string(++names_);
        std::optional<ByteView> context;
        if (!blind) {
            context = contexts_[which];
        }
        return {.run = texts_of(write_sibling, SiblingWrite{"key", value, context}),
                .model = [this, value, blind, which](Hlc) {
                    const std::uint64_t covered = blind ? 0 : covered_[which];
                    std::erase_if(content_, [&](const auto& old) { return old.first <= covered; });
                    content_.emplace(++last_, value);
                    return std::to_string(content_.size());
                }};
    }
    [[nodiscard]] std::string read_own(const KeyState& state, Hlc now) const override {
        return testing::PrintToString(read_siblings(state, "key", now)->values);
    }
    [[nodiscard]] std::string show(const Numbered& content) const override {
        std::vector<Bytes> all;
        for (const auto& [number, value] : content) {
            all.push_back(value);
        }
        return testing::PrintToString(all);
    }

    std::deque<Bytes> contexts_;          // Commands hold views of them.
    std::vector<std::uint64_t> covered_;  // The last value that each context covers.
    std::uint64_t last_ = 0;
    std::uint64_t names_ = 0;
};

TEST(SiblingsProperty, ConvergesAndInTurnIsTheModel) {
    run_all<SiblingsSubject>();
}

}  // namespace
}  // namespace distkv::crdt::test
