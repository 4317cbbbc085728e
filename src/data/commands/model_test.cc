// Compares commands with a model of Redis, which maps keys to texts and expiries and has no cells.
// Two regions take turns. Each has seen all writes of the other, so the answers must be those of a
// single server.

#include "base/rng.h"
#include "base/seeds_test.h"
#include "commands/key_test.h"
#include "commands/redis_model_test.h"
#include "crdt/elements_test.h"
#include "storage/key_change_test.h"
#include "storage/key_load.h"

namespace distkv::commands {
namespace {

using namespace model;
using base::Rng;
using crdt::KeyState;

const std::uint64_t kSeeds = base::seeds_here(400);
constexpr int kSteps = 1000;

constexpr auto kTexts = std::to_array<std::string_view>(
    {"", "0", "7", "-3", "9223372036854775800", "1.5", "abc", "-9223372036854775801"});

template <std::size_t Size>
Bytes one_of(Rng& rng, const std::array<std::string_view, Size>& texts) {
    return Bytes(texts[rng.below(Size)]);
}

Lifetime any_lifetime(Rng& rng, std::int64_t now_ms) {
    const auto kind = static_cast<Lifetime::Kind>(rng.below(4));
    switch (kind) {
        case Lifetime::Kind::kFor:
            return {kind, rng.between(-2, 40)};
        case Lifetime::Kind::kUntil:
            return {kind, now_ms + rng.between(-2, 40)};
        default:
            return {kind, 0};
    }
}

Set any_set(Rng& rng, std::int64_t now_ms) {
    return {.value = one_of(rng, kTexts),
            .when = rng.chance(500'000) ? Set::When::kAlways : static_cast<Set::When>(rng.below(4)),
            .equals = one_of(rng, kTexts),
            .lifetime = any_lifetime(rng, now_ms),
            .wants_old = rng.chance(300'000)};
}

Action any_action(Rng& rng, std::int64_t now_ms) {
    constexpr auto kReals =
        std::to_array<std::string_view>({"1", "0.1", "-2.25", "1e3", "x", "", "inf", "0x1p-3"});
    constexpr auto kSteps64 =
        std::to_array<std::int64_t>({0, 1, -1, 12, -100, INT64_MAX, INT64_MIN, 5000});
    switch (rng.below(16)) {
        case 0:
            return GetLength{};
        case 1:
            return GetRange{.from = rng.between(-9, 9), .to = rng.between(-9, 9)};
        case 2:
            return Look{};
        case 3:
            return Append{.tail = one_of(rng, kTexts).substr(0, 2)};
        case 4:
            return SetRange{.offset = rng.below(6), .part = one_of(rng, kTexts).substr(0, 3)};
        case 5:
        case 6:
        case 7:
            return Increment{.by = kSteps64[rng.below(kSteps64.size())]};
        case 8:
            return IncrementReal{.by = one_of(rng, kReals)};
        case 9:
            return GetAndRemove{};
        case 10:
            return GetAndExpire{.lifetime = any_lifetime(rng, now_ms)};
        case 11:
            return Remove{};
        case 12:
        case 13:
            return Expire{.lifetime = any_lifetime(rng, now_ms),
                          .when = static_cast<Expire::When>(rng.below(6))};
        default:
            return any_set(rng, now_ms);
    }
}

// Returns only the key's core and, if they are wanted and some live, the amounts of its elements.
KeyState reduced(const KeyState& state, bool wants_amounts) {
    KeyState part;
    part.summary = state.summary;
    part.whole = false;
    const auto lives = [&](crdt::Type type) { return state.summary.of(type) > 0; };
    const bool amounts =
        wants_amounts && (lives(crdt::Type::kMap) || lives(crdt::Type::kSortedSet));
    for (const crdt::Effect& cell : state.all()) {
        if (!crdt::has_element(cell.field.tag) || (amounts && crdt::is_amount(cell.field.tag))) {
            part.put(cell);
        }
    }
    return part;
}

// One key, both as cells and in the model, with every version that it has had.
class Twin {
public:
    // Takes one random step. Returns what is wrong, or an empty text.
    std::string step(Rng& rng, const crdt::Writer& writer, model::VersionVector& seen) {
        const auto now_ms = static_cast<std::int64_t>(writer.dot.hlc.micros() / 1000);
        if (rng.chance(30'000)) {
            become_hash(rng, writer, seen, now_ms);
            return compare_versions(writer.dot.hlc);
        }
        const Action action = any_action(rng, now_ms);
        const std::string where = std::string(name_of(action)) + ": ";
        const auto done = evaluate(action, state_, writer);
        if (!done) {
            return where + done.error().detail;
        }
        KeyState part = reduced(state_, writes(action));
        const auto again = evaluate(action, part, writer);
        if (!again || again->reply != done->reply || again->effects != done->effects) {
            return where + "it depends on what it does not want";
        }
        const std::string expected = redis_.run(action, now_ms);
        if (text_of(done->reply) != expected) {
            return where + text_of(done->reply) + " instead of " + expected;
        }
        if (!writes(action) && answer(action, part, writer.dot.hlc) != done->reply) {
            return where + "two answers to one question";
        }
        take(part, done->effects, seen);
        take(state_, done->effects, seen);
        if (version_of(part, writer.dot.hlc) != done->reply.version) {
            return where + "the version afterwards is another one in a part of the key";
        }
        if (version_of(state_, writer.dot.hlc) != done->reply.version) {
            return where + "the version afterwards is another one";
        }
        const std::string versions = compare_versions(writer.dot.hlc);
        return versions.empty() ? "" : where + versions;
    }

private:
    static void take(KeyState& state, const crdt::Effects& effects, VersionVector& seen) {
        storage::merge_into(state, {{1}, {0}, "key"}, effects);
        for (const crdt::Effect& effect : effects) {
            seen.raise(effect.cell.dot);
        }
    }

    void become_hash(Rng& rng, const crdt::Writer& writer, VersionVector& seen,
                     std::int64_t now_ms) {
        const Bytes field(1, "fg"[rng.below(2)]);
        const auto made = crdt::adding_to_field(field, rng.between(-3, 3))(state_, writer);
        if (made) {
            take(state_, made->effects, seen);
            redis_.become_collection(now_ms);
            ++hashes_written_;
        }
    }

    // Checks that a version names one state, and that a later state has a greater version.
    std::string compare_versions(Hlc now) {
        const auto plain = redis_.seen(static_cast<std::int64_t>(now.micros() / 1000));
        const Version version = version_of(state_, now);
        if ((version == Version{}) != !plain) {
            return "the version does not tell whether the key is there";
        }
        if (!plain) {
            return "";
        }
        const std::pair content{*plain, plain->collection ? hashes_written_ : 0};
        const auto [known, is_new] = contents_.emplace(version, content);
        if (known->second != content) {
            return "two states of one version";
        }
        if (is_new && std::next(known) != contents_.end()) {
            return "a change without a greater version";
        }
        return known == std::prev(contents_.end()) ? "" : "back to an old version";
    }

    KeyState state_;
    RedisKey redis_;
    std::map<Version, std::pair<Plain, int>> contents_;
    int hashes_written_ = 0;
};

// Returns the first difference, or an empty text. The same seed gives the same run.
std::string first_difference(std::uint64_t seed) {
    Rng rng(seed);
    std::array<Twin, 3> keys;
    VersionVector seen;
    std::uint64_t clock = (kStartMs * 1000) << Hlc::kCounterBits;
    for (int i = 0; i < kSteps; ++i) {
        clock += 1 + (rng.chance(300'000) ? rng.below(15'000) << Hlc::kCounterBits : 0);
        const Dot dot{{clock}, {RegionId{1 + rng.below(2)}, 1}};
        const VersionVector seen_before = seen;
        const std::string wrong = keys[rng.below(keys.size())].step(rng, {dot, seen_before}, seen);
        if (!wrong.empty()) {
            return "seed " + std::to_string(seed) + ", step " + std::to_string(i) + ", " + wrong;
        }
    }
    return "";
}

TEST(CommandsModel, AnswersAreThoseOfRedisAndVersionsTellStatesApart) {
    for (std::uint64_t seed = 0; seed < kSeeds; ++seed) {
        ASSERT_EQ(first_difference(seed), "");
    }
}

#if DISTKV_MUTANTS

// Returns the complaint of the first of a hundred seeds that catches the bug.
std::string caught(std::string_view bug) {
    const base::PlantedBug planted(bug);
    for (std::uint64_t seed = 0; seed < 100; ++seed) {
        const std::string wrong = first_difference(seed);
        if (!wrong.empty()) {
            return wrong;
        }
    }
    return "";
}

TEST(CommandsPlantedBug, ASetKeepsTheExpiry) {
    EXPECT_NE(caught("commands_set_keeps_expiry"), "");
}

TEST(CommandsPlantedBug, AnIncrementSeesWhatHasExpired) {
    const std::string wrong = caught("commands_increment_sees_expired");
    EXPECT_NE(wrong.find("increment: "), std::string::npos) << wrong;
}

TEST(CommandsPlantedBug, AVersionDoesNotTellOfAnExpiry) {
    const std::string wrong = caught("commands_version_ignores_expiry");
    EXPECT_NE(wrong.find("version"), std::string::npos) << wrong;
}

#endif

}  // namespace
}  // namespace distkv::commands
