// One key and its clock, for tests that run actions on it in a given order.
#pragma once

#include <gtest/gtest.h>

#include "commands/evaluate.h"
#include "crdt/elements_test.h"
#include "storage/change_set.h"
#include "storage/key_change_test.h"

namespace distkv::commands {

inline constexpr std::uint64_t kStartMs = 1'700'000'000'000;
inline constexpr const char* kWrongTypeText =
    "WRONGTYPE Operation against a key holding the wrong kind of value";

// Formats an answer as one line: "nil", the bytes, ":5", "type 1 until 7", or the error's text.
inline std::string text_of(const model::OpReply& reply) {
    struct Text {
        std::string operator()(const model::MaybeBytes& bytes) const {
            return bytes ? "'" + *bytes + "'" : "nil";
        }
        std::string operator()(std::int64_t number) const { return ":" + std::to_string(number); }
        std::string operator()(const model::KeyInfo& info) const {
            return "type " + std::to_string(info.type) +
                   (info.expires_ms ? " until " + std::to_string(*info.expires_ms) : "");
        }
        std::string operator()(const Error& error) const {
            EXPECT_EQ(error.code, Errc::kInvalid);
            return error.detail;
        }
    };
    return std::visit(Text(), reply.answer) + (reply.did_nothing ? " (nothing done)" : "");
}

class Key {
public:
    crdt::KeyState state;

    [[nodiscard]] Hlc now() const { return {clock_}; }
    void wait_ms(std::uint64_t by) { clock_ += (by * 1000) << Hlc::kCounterBits; }

    // Evaluates the action, merges its effects, and returns them with the reply.
    Evaluated run(const model::Action& action, std::uint64_t region = 1) {
        const crdt::Writer writer{next_dot(region), seen_};
        auto done = evaluate(action, state, writer);
        EXPECT_TRUE(done.has_value());
        take(done->effects);
        EXPECT_EQ(done->reply.version, version_of(state, now())) << model::name_of(action);
        return *std::move(done);
    }
    std::string operator()(const model::Action& action) { return text_of(run(action).reply); }

    // These make the key a set, or a hash with an incremented field.
    void make_set() {
        const crdt::Writer writer{next_dot(1), seen_};
        take(crdt::putting(crdt::Tag::kMember, "m")(state, writer)->effects);
    }
    void make_hash() {
        const crdt::Writer writer{next_dot(1), seen_};
        take(crdt::adding_to_field("field", 5)(state, writer)->effects);
    }

private:
    model::Dot next_dot(std::uint64_t region) { return {{++clock_}, {model::RegionId{region}, 1}}; }
    void take(const crdt::Effects& effects) {
        storage::merge_into(state, {{1}, {0}, "key"}, effects);
        for (const crdt::Effect& effect : effects) {
            EXPECT_TRUE(crdt::check_cell(effect.field, effect.cell).has_value());
            seen_.raise(effect.cell.dot);
        }
    }

    model::VersionVector seen_;
    std::uint64_t clock_ = (kStartMs * 1000) << Hlc::kCounterBits;
};

inline model::Lifetime until(std::int64_t ms) {
    return {model::Lifetime::Kind::kUntil, ms};
}
inline model::Lifetime lasting(std::int64_t ms) {
    return {model::Lifetime::Kind::kFor, ms};
}
inline constexpr model::Lifetime kKept{model::Lifetime::Kind::kKeeps, 0};
inline constexpr model::Lifetime kForEver{model::Lifetime::Kind::kStays, 0};

// Runs the story's actions on one key, and checks each answer.
using Story = std::vector<std::pair<model::Action, std::string>>;

inline void expect_story(const Story& story, Key key = {}) {
    int step = 0;
    for (const auto& [action, answer] : story) {
        EXPECT_EQ(key(action), answer) << "step " << step << ", " << model::name_of(action);
        ++step;
    }
}

inline Key set_key() {
    Key key;
    key.make_set();
    return key;
}

}  // namespace distkv::commands
