#include "crdt/subjects_test.h"

#include <gtest/gtest.h>

#include "crdt/elements.h"
#include "crdt/elements_test.h"
#include "crdt/position.h"
#include "crdt/types/string.h"

namespace distkv::crdt::test {
namespace {

using base::Rng;

Bytes random_text(Rng& rng) {
    static constexpr std::string_view kTexts[] = {"",  "red", "007", "9223372036854775800",
                                                  "-", "7",   "-12", "-9223372036854775808"};
    return Bytes(kTexts[rng.below(std::size(kTexts))]);
}

std::int64_t random_step(Rng& rng) {
    return rng.below(50) == 0 ? INT64_MAX - 10 : rng.between(-9, 10);
}

// INCRBY on a plain text.
std::string add_to(std::optional<Bytes>& text, std::int64_t by) {
    auto value = parse_integer(text.value_or("0"));
    if (!value || __builtin_add_overflow(*value, by, &*value)) {
        return std::string(kError);
    }
    text = std::to_string(*value);
    return *text;
}

class StringSubject final : public TypedSubject<std::optional<Bytes>> {
    Command own(Rng& rng) override {
        if (rng.below(3) == 0) {
            const Bytes value = random_text(rng);
            const bool keeps = rng.below(4) == 0;
            return {texts_of(string_set, value, StringSet{.keeps_ttl = keeps}), [=, this](Hlc) {
                        content_ = value;
                        expires_ms_ = keeps ? expires_ms_ : std::nullopt;
                        return std::string("1");
                    }};
        }
        const std::int64_t by = random_step(rng);
        return {texts_of(string_increment, by), [=, this](Hlc) { return add_to(content_, by); }};
    }
    [[nodiscard]] std::string read_own(const KeyState& state, Hlc now) const override {
        return read_text(string_get(state, now));
    }
    [[nodiscard]] std::string show(const std::optional<Bytes>& content) const override {
        return text_of(content);
    }
};

class FlagSubject final : public TypedSubject<bool> {
    Command own(Rng& rng) override {
        const bool on = rng.below(2) == 0;
        return {texts_of(on ? flag_enable : flag_disable),
                [=, this](Hlc) { return text_of(std::exchange(content_, on) != on); }};
    }
    [[nodiscard]] std::string read_own(const KeyState& state, Hlc now) const override {
        return read_text(flag_is_enabled(state, now));
    }
    [[nodiscard]] std::string show(const bool& content) const override { return text_of(content); }
};

// A set, a hash or a sorted set. Scores are multiples of one half, so that sums are exact.
class ElementsSubject final : public TypedSubject<Elements> {
public:
    explicit ElementsSubject(Tag tag) : tag_(tag) {}

private:
    Command own(Rng& rng) override {
        const Bytes element(1, "abcdef"[rng.below(6)]);
        const double score = static_cast<double>(rng.between(-20, 20)) / 2;
        const std::uint64_t dice = rng.below(3);
        if (dice == 0) {
            return {texts_of(removing(tag_, element)),
                    [=, this](Hlc) { return text_of(content_.erase(element)); }};
        }
        if (dice == 1 && tag_ == Tag::kMapField) {
            return add_to_field(element, random_step(rng));
        }
        if (dice == 1 && tag_ == Tag::kScore) {
            return {texts_of(adding_to_score(element, score)), [=, this](Hlc) {
                        const auto [at, is_new] = content_.try_emplace(element, "0");
                        at->second = std::to_string(std::stod(at->second) + score);
                        return text_of(!is_new);
                    }};
        }
        const bool is_score = tag_ == Tag::kScore;
        const Bytes text = is_score                 ? std::to_string(score)
                           : tag_ == Tag::kMapField ? random_text(rng)
                                                    : "";
        return {
            texts_of(putting(tag_, element, is_score ? encode_score(score) : text)),
            [=, this](Hlc) { return text_of(!content_.insert_or_assign(element, text).second); }};
    }
    Command add_to_field(const Bytes& field, std::int64_t by) {
        return {texts_of(adding_to_field(field, by)), [=, this](Hlc) {
                    const bool existed = content_.contains(field);
                    auto text = existed ? std::optional(content_[field]) : std::nullopt;
                    if (add_to(text, by) == kError) {
                        return std::string(kError);
                    }
                    content_[field] = *text;
                    return text_of(existed);
                }};
    }
    [[nodiscard]] std::string read_own(const KeyState& state, Hlc now) const override {
        const Elements all = elements_of(state, tag_, now);
        return all.empty() || all.size() == state.summary.of(type_of(tag_)) ? show(all)
                                                                            : "a wrong size";
    }
    [[nodiscard]] std::string show(const Elements& content) const override {
        return testing::PrintToString(content);
    }

    Tag tag_;
};

// Inserts and removes at random ranks, as commands/collections/lists.cc does.
class ListSubject final : public TypedSubject<std::vector<Bytes>> {
    static Result<Outcome<bool>> change(const KeyState& state, std::uint64_t place,
                                        const std::optional<Bytes>& value, const Writer& writer) {
        std::vector<Position> list;
        for (const auto& [element, its] : elements_of(state, Tag::kListItem, writer.now)) {
            list.push_back(*decode_position(element));
        }
        const std::size_t rank = place % (list.size() + 1);
        const Position* const left = rank > 0 ? &list[rank - 1] : nullptr;
        const Position* const right = rank < list.size() ? &list[rank] : nullptr;
        const Bytes fresh = encode_position(position_between(left, right, writer.dot));
        const Bytes old = right == nullptr ? fresh : encode_position(*right);
        return value ? putting(Tag::kListItem, fresh, *value)(state, writer)
                     : removing(Tag::kListItem, old)(state, writer);
    }
    Command own(Rng& rng) override {
        const std::uint64_t place = rng.next();
        const auto value = rng.below(5) < 3 ? std::optional(random_text(rng)) : std::nullopt;
        return {texts_of(change, place, value), [=, this](Hlc) {
                    const auto at =
                        content_.begin() + std::ptrdiff_t(place % (content_.size() + 1));
                    const bool removes = !value && at != content_.end();
                    if (value) {
                        content_.insert(at, *value);
                    } else if (removes) {
                        content_.erase(at);
                    }
                    return text_of(removes);
                }};
    }
    [[nodiscard]] std::string read_own(const KeyState& state, Hlc now) const override {
        std::vector<Bytes> values;
        for (const auto& [element, value] : elements_of(state, Tag::kListItem, now)) {
            values.push_back(value);
        }
        return show(values);
    }
    [[nodiscard]] std::string show(const std::vector<Bytes>& content) const override {
        return testing::PrintToString(content);
    }
};

}  // namespace

std::vector<std::unique_ptr<Subject>> all_subjects() {
    std::vector<std::unique_ptr<Subject>> subjects;
    subjects.push_back(std::make_unique<StringSubject>());
    subjects.push_back(std::make_unique<FlagSubject>());
    for (const Tag tag : {Tag::kMember, Tag::kStrictMember, Tag::kMapField, Tag::kScore}) {
        subjects.push_back(std::make_unique<ElementsSubject>(tag));
    }
    subjects.push_back(std::make_unique<ListSubject>());
    return subjects;
}

void run_in_turn(Subject&& subject, const InTurn& options) {
    Regions regions({.seed = options.seed, .regions = options.regions, .skew_micros = 1});
    Rng rng(options.seed);
    for (int i = 0; i < 300; ++i) {
        regions.pass(rng.below(3000));
        const std::size_t writer = rng.below(options.regions);
        const Hlc now = regions.now(writer);
        const Command command = subject.next(rng, now);
        // The text of an error may differ from the model's.
        const std::string reply = regions.write(writer, 0, command);
        ASSERT_EQ(reply.starts_with(kError) ? kError : reply, command.model(now))
            << "seed " << options.seed << ", command " << i;
        regions.deliver_all();
        const std::size_t reader = rng.below(options.regions);
        if (rng.below(4) == 0) {
            regions.collect(reader);
        }
        const Hlc later = regions.now(reader);
        ASSERT_EQ(subject.read(regions.state(reader), later), subject.read_model(later))
            << "seed " << options.seed << ", command " << i << "\n"
            << to_text(regions.state(reader));
        if (options.is_born_again && rng.below(40) == 0) {
            regions.be_born_again(writer);
        }
    }
    ASSERT_EQ(regions.differences(), "");
}

Regions run_together(const Regions::Options& options, int steps, const Regions::Next& next) {
    Regions regions(options);
    regions.run(steps, next);
    EXPECT_EQ(regions.differences(), "");
    EXPECT_EQ(regions.difference_of_fresh(), "");
    return regions;
}

void expect_same_reads(Subject&& subject, const Regions::Options& options, int steps) {
    Regions regions = run_together(
        options, steps, [&](Rng& rng, std::size_t, Hlc now) { return subject.next(rng, now); });
    const Hlc now = regions.now(0);
    const std::string all = subject.read(regions.state(0), now);
    for (int round = 0; round < 3; ++round) {
        for (std::size_t i = 0; i < options.regions; ++i) {
            EXPECT_EQ(subject.read(regions.state(i), now), all)
                << "seed " << options.seed << ", region " << i + 1 << ", round " << round;
            if (options.collects) {
                regions.collect(i);
            }
        }
    }
}

}  // namespace distkv::crdt::test
