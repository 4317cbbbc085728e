#include "crdt/subjects_test.h"

#include <algorithm>
#include <map>
#include <utility>

#include <gtest/gtest.h>

#include "crdt/counted.h"
#include "crdt/elements_test.h"
#include "crdt/expiry.h"
#include "crdt/position.h"
#include "crdt/types/flag.h"
#include "crdt/types/string.h"

namespace distkv::crdt::test {
namespace {

using base::Bytes;
using base::Result;
using base::Rng;
using Texts = Result<Outcome<std::string>>;

std::uint64_t ms_of(time::Hlc now) {
    return now.micros() / 1000;
}

std::string text_of(const Bytes& value) {
    return value;
}
template <std::integral T>
std::string text_of(T value) {
    return std::to_string(value);
}
template <class T>
std::string text_of(const std::optional<T>& value) {
    return value ? text_of(*value) : "nil";
}

template <class Reply>
Texts as_text(Result<Outcome<Reply>> outcome) {
    if (!outcome) {
        return std::unexpected(std::move(outcome).error());
    }
    return Outcome<std::string>{text_of(outcome->reply), std::move(outcome->effects)};
}

template <class Reply>
std::string read_text(const Result<Reply>& reply) {
    return reply ? text_of(*reply) : "error";
}

constexpr std::string_view kError = "error";

// Adds deletion and expiry, which all types have. A default-constructed `Content` means that the
// key does not exist.
template <class Content>
class TypedSubject : public Subject {
public:
    Command next(Rng& rng, time::Hlc now) final {
        const std::uint64_t dice = rng.below(100);
        if (dice < 4) {
            return {[](const KeyState& state, const Writer& writer) {
                        return as_text(key_remove(state, writer));
                    },
                    [this](time::Hlc at) {
                        age(at);
                        const bool existed = exists();
                        content_ = {};
                        return text_of(existed);
                    }};
        }
        if (dice < 8) {
            return expire(ms_of(now) + rng.below(40));
        }
        if (dice < 10) {
            return {[](const KeyState& state, const Writer& writer) {
                        return as_text(persist(state, writer));
                    },
                    [this](time::Hlc at) {
                        age(at);
                        return text_of(std::exchange(expires_ms_, std::nullopt).has_value());
                    }};
        }
        Command command = own(rng);
        command.model = [this, inner = std::move(command.model)](time::Hlc at) {
            age(at);
            std::string reply = inner(at);
            age(at);
            return reply;
        };
        return command;
    }

    [[nodiscard]] std::string read(const KeyState& state, time::Hlc now) const final {
        const Expiry expiry = expiry_of(state, now);
        return text_of(expiry.exists) + " until " + text_of(expiry.at_ms) + ": " +
               read_own(state, now);
    }
    [[nodiscard]] std::string read_model(time::Hlc now) const final {
        const bool gone = expires_ms_ && *expires_ms_ <= ms_of(now);
        const bool there = exists() && !gone;
        return text_of(there) + " until " + text_of(there ? expires_ms_ : std::nullopt) + ": " +
               show(there ? content_ : Content{});
    }

protected:
    virtual Command own(Rng& rng) = 0;
    [[nodiscard]] virtual std::string read_own(const KeyState& state, time::Hlc now) const = 0;
    [[nodiscard]] virtual std::string show(const Content& content) const = 0;

    [[nodiscard]] bool exists() const { return content_ != Content{}; }
    void age(time::Hlc now) {
        if (expires_ms_ && *expires_ms_ <= ms_of(now)) {
            content_ = {};
        }
        if (!exists()) {
            expires_ms_.reset();
        }
    }

    Content content_{};
    std::optional<std::uint64_t> expires_ms_;

private:
    Command expire(std::uint64_t at_ms) {
        return {[at_ms](const KeyState& state, const Writer& writer) {
                    return as_text(expire_at(state, at_ms, writer));
                },
                [this, at_ms](time::Hlc at) {
                    age(at);
                    const bool existed = exists();
                    expires_ms_ = existed ? std::optional(at_ms) : std::nullopt;
                    age(at);
                    return text_of(existed);
                }};
    }
};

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
            return {[=](const KeyState& state, const Writer& writer) {
                        return as_text(string_set(state, value, {.keeps_ttl = keeps}, writer));
                    },
                    [=, this](time::Hlc) {
                        content_ = value;
                        expires_ms_ = keeps ? expires_ms_ : std::nullopt;
                        return std::string("1");
                    }};
        }
        const std::int64_t by = random_step(rng);
        return {[=](const KeyState& state, const Writer& writer) {
                    return as_text(string_increment(state, by, writer));
                },
                [=, this](time::Hlc) { return add_to(content_, by); }};
    }
    [[nodiscard]] std::string read_own(const KeyState& state, time::Hlc now) const override {
        return read_text(string_get(state, now));
    }
    [[nodiscard]] std::string show(const std::optional<Bytes>& content) const override {
        return text_of(content);
    }
};

class FlagSubject final : public TypedSubject<bool> {
    Command own(Rng& rng) override {
        const bool on = rng.below(2) == 0;
        return {[=](const KeyState& state, const Writer& writer) {
                    return as_text(on ? flag_enable(state, writer) : flag_disable(state, writer));
                },
                [=, this](time::Hlc) { return text_of(std::exchange(content_, on) != on); }};
    }
    [[nodiscard]] std::string read_own(const KeyState& state, time::Hlc now) const override {
        return read_text(flag_is_enabled(state, now));
    }
    [[nodiscard]] std::string show(const bool& content) const override { return text_of(content); }
};

template <class Run>
auto texts_of(Run run) {
    return [=](const KeyState& state, const Writer& writer) { return as_text(run(state, writer)); };
}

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
                    [=, this](time::Hlc) { return text_of(content_.erase(element)); }};
        }
        if (dice == 1 && tag_ == Tag::kMapField) {
            return add_to_field(element, random_step(rng));
        }
        if (dice == 1 && tag_ == Tag::kScore) {
            return {texts_of(adding_to_score(element, score)), [=, this](time::Hlc) {
                        const auto [at, is_new] = content_.try_emplace(element, "0");
                        at->second = std::to_string(std::stod(at->second) + score);
                        return text_of(!is_new);
                    }};
        }
        const bool is_score = tag_ == Tag::kScore;
        const Bytes text = is_score                 ? std::to_string(score)
                           : tag_ == Tag::kMapField ? random_text(rng)
                                                    : "";
        return {texts_of(putting(tag_, element, is_score ? encode_score(score) : text)),
                [=, this](time::Hlc) {
                    return text_of(!content_.insert_or_assign(element, text).second);
                }};
    }
    Command add_to_field(const Bytes& field, std::int64_t by) {
        return {texts_of(adding_to_field(field, by)), [=, this](time::Hlc) {
                    const bool existed = content_.contains(field);
                    auto text = existed ? std::optional(content_[field]) : std::nullopt;
                    if (add_to(text, by) == kError) {
                        return std::string(kError);
                    }
                    content_[field] = *text;
                    return text_of(existed);
                }};
    }
    [[nodiscard]] std::string read_own(const KeyState& state, time::Hlc now) const override {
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
    static Texts change(const KeyState& state, const Writer& writer, std::uint64_t place,
                        const std::optional<Bytes>& value) {
        std::vector<Position> list;
        for (const auto& [element, its] : elements_of(state, Tag::kListItem, writer.now)) {
            list.push_back(*decode_position(element));
        }
        const std::size_t rank = place % (list.size() + 1);
        const Position* const left = rank > 0 ? &list[rank - 1] : nullptr;
        const Position* const right = rank < list.size() ? &list[rank] : nullptr;
        const Bytes fresh = encode_position(position_between(left, right, writer.dot));
        const Bytes old = right == nullptr ? fresh : encode_position(*right);
        return as_text(value ? putting(Tag::kListItem, fresh, *value)(state, writer)
                             : removing(Tag::kListItem, old)(state, writer));
    }
    Command own(Rng& rng) override {
        const std::uint64_t place = rng.next();
        const auto value = rng.below(5) < 3 ? std::optional(random_text(rng)) : std::nullopt;
        return {[=](const KeyState& state, const Writer& writer) {
                    return change(state, writer, place, value);
                },
                [=, this](time::Hlc) {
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
    [[nodiscard]] std::string read_own(const KeyState& state, time::Hlc now) const override {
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

}  // namespace distkv::crdt::test
