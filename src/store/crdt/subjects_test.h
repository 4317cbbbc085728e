// The random commands of each type, and a single-copy model of the type. The model is what the type
// would be in a single region. If regions take turns, a type must match its model. If they write
// concurrently, they must converge.
#pragma once

#include <gtest/gtest.h>

#include "base/seeds_test.h"
#include "crdt/regions_test.h"
#include "crdt/types/string.h"
#include "crdt/writer.h"

namespace distkv::crdt::test {

inline constexpr std::string_view kError = "error";

inline std::string text_of(const Bytes& value) {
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
std::string read_text(const Result<Reply>& reply) {
    return reply ? text_of(*reply) : "error";
}

// Gives a command its arguments, and makes it return its reply as text.
auto texts_of(auto command, auto... arguments) {
    return [=](const KeyState& state, const Writer& writer) -> Result<Outcome<std::string>> {
        auto outcome = TRY(command(state, arguments..., writer));
        return Outcome<std::string>{text_of(outcome.reply), std::move(outcome.effects)};
    };
}

// Adds deletion and expiry, which all types have. A default-constructed `Content` means that the
// key does not exist. Ten commands in `kAmong` delete the key or change its expiry.
template <class Content, std::uint64_t kAmong = 100>
class TypedSubject : public Subject {
public:
    Command next(base::Rng& rng, Hlc now) final {
        const std::uint64_t dice = rng.below(kAmong);
        if (dice < 4) {
            return {texts_of(key_remove), [this](Hlc at) {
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
            return {texts_of(persist), [this](Hlc at) {
                        age(at);
                        return text_of(std::exchange(expires_ms_, std::nullopt).has_value());
                    }};
        }
        Command command = own(rng);
        command.model = [this, inner = std::move(command.model)](Hlc at) {
            age(at);
            std::string reply = inner(at);
            age(at);
            return reply;
        };
        return command;
    }

    [[nodiscard]] std::string read(const KeyState& state, Hlc now) const final {
        const Expiry expiry = expiry_of(state, now);
        return text_of(expiry.exists) + " until " + text_of(expiry.at_ms) + ": " +
               read_own(state, now);
    }
    [[nodiscard]] std::string read_model(Hlc now) const final {
        const bool gone = expires_ms_ && *expires_ms_ <= ms_of(now);
        const bool there = exists() && !gone;
        return text_of(there) + " until " + text_of(there ? expires_ms_ : std::nullopt) + ": " +
               show(there ? content_ : Content{});
    }

protected:
    virtual Command own(base::Rng& rng) = 0;
    [[nodiscard]] virtual std::string read_own(const KeyState& state, Hlc now) const = 0;
    [[nodiscard]] virtual std::string show(const Content& content) const = 0;

    [[nodiscard]] bool exists() const { return content_ != Content{}; }
    void age(Hlc now) {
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
    static std::uint64_t ms_of(Hlc now) { return now.micros() / 1000; }

    Command expire(std::uint64_t at_ms) {
        return {texts_of(expire_at, at_ms), [this, at_ms](Hlc at) {
                    age(at);
                    const bool existed = exists();
                    expires_ms_ = existed ? std::optional(at_ms) : std::nullopt;
                    age(at);
                    return text_of(existed);
                }};
    }
};

// Returns a subject for each type, except those that need rights or a context.
std::vector<std::unique_ptr<Subject>> all_subjects();

struct InTurn {
    std::uint64_t seed = 1;
    std::size_t regions = 1;
    bool is_born_again = false;
};

// Runs commands one by one, in changing regions. All regions see each command before the next.
void run_in_turn(Subject&& subject, const InTurn& options);

// Runs commands concurrently, and checks that all regions come to the same cells.
Regions run_together(const Regions::Options& options, int steps, const Regions::Next& next);

// As run_together(), and checks that all regions read the same, also while they collect.
void expect_same_reads(Subject&& subject, const Regions::Options& options, int steps);

inline const std::uint64_t kSeeds = base::seeds_here(150);

// Does all kinds of run. Set `one_writer` if the type depends on regions and its model does not.
template <class OfType>
void run_all(std::uint64_t seeds = kSeeds, bool one_writer = false) {
    for (std::uint64_t seed = 1; seed <= seeds && !testing::Test::HasFailure(); ++seed) {
        run_in_turn(
            OfType(),
            {.seed = seed, .regions = one_writer ? 1 : 1 + seed % 3, .is_born_again = !one_writer});
        expect_same_reads(OfType(), {.seed = seed, .collects = false}, 200);
        expect_same_reads(OfType(), {.seed = seed, .regions = 2 + seed % 3}, 800);
        expect_same_reads(OfType(), {.seed = seed, .regions = 4, .dies = true}, 800);
    }
}

}  // namespace distkv::crdt::test
