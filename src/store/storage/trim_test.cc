#include "storage/trim.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "crdt/elements_test.h"
#include "crdt/types/string.h"
#include "crdt/writer.h"
#include "storage/key_change_test.h"
#include "storage/key_load.h"
#include "storage/version_key.h"
#include "storage/versions_model_test.h"

namespace distkv::storage {
namespace {

using crdt::Effects;
using crdt::KeyState;
using crdt::Writer;

constexpr model::Origin kHome{{1}, 1};
const model::KeyName kTrimmedKey{{1}, {7}, "k"};

// One key that one region writes. It keeps the key's full history, its trimmed state, and the rows
// that the trimmed state leaves in an engine.
class Key {
public:
    void write(const Effects& effects) {
        merge_into(whole_, kTrimmedKey, effects);
        const KeyChange change = merge_into(trimmed_, kTrimmedKey, effects, &seen_);
        Batch kept;
        add_to(kept, change);
        conformance::apply_to(with_past_, kept);
        conformance::apply_to(rows_, kept);
        for (const RowName& row : change.superseded) {
            rows_.erase(version_key(kTrimmedKey, row.field, row.dot));
            superseded_.push_back({last_, version_key(kTrimmedKey, row.field, row.dot)});
        }
    }

    // Removes the rows that were superseded at or before that stamp.
    void forget(Hlc until) {
        while (!superseded_.empty() && superseded_.front().first <= until) {
            with_past_.erase(superseded_.front().second);
            superseded_.pop_front();
        }
    }

    // Returns the state as of that stamp, read from all kept rows as VersionWalk reads them.
    [[nodiscard]] KeyState as_of(Hlc stamp) const {
        KeyState state;
        for (const auto& [name, value] : with_past_) {
            VersionKey key = *decode_version_key(name);
            if (!key.is_summary() && key.dot.hlc <= stamp &&
                std::as_const(state).find(key.field) == nullptr) {
                state.put(*decode_effect(std::move(key), value));
            }
        }
        return state;
    }
    [[nodiscard]] bool has_a_past() const { return with_past_ != rows_; }

    // Runs a command on the trimmed key.
    template <class Command>
    void run(Hlc now, const Command& command) {
        const Writer by = writer(now);
        write(command(trimmed_, by)->effects);
    }

    // Returns a writer that has seen everything, and stamps above it.
    Writer writer(Hlc now) {
        last_ = {last_.word + 1};
        seen_.raise({last_, kHome});
        return {.dot = {last_, kHome}, .seen = seen_, .now = now};
    }

    [[nodiscard]] const KeyState& whole() const { return whole_; }
    [[nodiscard]] const KeyState& trimmed() const { return trimmed_; }
    [[nodiscard]] std::size_t rows() const { return rows_.size(); }

    // Returns the state that the rows hold.
    [[nodiscard]] KeyState stored() const {
        KeyState state;
        for (const auto& [name, value] : rows_) {
            VersionKey key = *decode_version_key(name);
            if (key.is_summary()) {
                state.summary = *crdt::decode_summary(value);
            } else {
                EXPECT_EQ(state.find(key.field), nullptr) << "two versions of one cell";
                state.put(*decode_effect(std::move(key), value));
            }
        }
        return state;
    }

private:
    KeyState whole_;
    KeyState trimmed_;
    conformance::Entries rows_;
    conformance::Entries with_past_;
    std::deque<std::pair<Hlc, Bytes>> superseded_;
    model::VersionVector seen_;
    Hlc last_;
};

Effects random_command(const KeyState& state, base::Rng& rng, const Writer& writer) {
    const std::uint64_t soon = writer.now.micros() / 1000 + 1 + rng.below(5);
    switch (rng.below(7)) {
        case 0:
            return crdt::string_set(state, std::to_string(rng.below(1000)), {}, writer)->effects;
        case 1:
            return crdt::string_set(state, "5", {.expires_ms = soon}, writer)->effects;
        case 2:
            return crdt::string_set(state, "6", {.keeps_ttl = true}, writer)->effects;
        case 3: {
            auto added = crdt::string_increment(state, 3, writer);
            return added ? std::move(added->effects) : Effects();
        }
        case 4:
            return crdt::expire_at(state, soon, writer)->effects;
        case 5:
            return crdt::persist(state, writer)->effects;
        default:
            return crdt::key_remove(state, writer)->effects;
    }
}

TEST(Trim, SaysTheSameAndKeepsOneRowACell) {
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        base::Rng rng(seed);
        Key key;
        Hlc now = Hlc::at(WallTime(std::chrono::seconds(1'700'000'000)));
        for (int step = 0; step < 60; ++step) {
            now = now.ahead_by(std::chrono::milliseconds(rng.below(3)));
            const Writer writer = key.writer(now);
            const std::uint64_t choice = rng.next();
            base::Rng of_whole(choice);
            base::Rng of_trimmed(choice);
            const Effects expected = random_command(key.whole(), of_whole, writer);
            const Effects effects = random_command(key.trimmed(), of_trimmed, writer);
            ASSERT_EQ(expected.empty(), effects.empty()) << "seed " << seed << " step " << step;
            key.write(effects);
            ASSERT_EQ(versions::content_of(key.trimmed()), versions::content_of(key.whole()))
                << "seed " << seed << " step " << step;
            const KeyState stored = key.stored();
            ASSERT_TRUE(std::ranges::equal(stored.all(), key.trimmed().all()));
            ASSERT_EQ(stored.summary, key.trimmed().summary);
        }
    }
}

// Every moment that is still kept shows the state of that time, whatever was removed. In the end
// only the present is left.
TEST(Trim, KeepsThePastUntilItIsForgotten) {
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        base::Rng rng(seed);
        Key key;
        Hlc now = Hlc::at(WallTime(std::chrono::seconds(1'700'000'000)));
        std::map<Hlc, Bytes> shown;
        for (int step = 0; step < 60; ++step) {
            now = now.ahead_by(std::chrono::milliseconds(rng.below(3)));
            const Writer writer = key.writer(now);
            key.write(random_command(key.trimmed(), rng, writer));
            shown[writer.dot.hlc] = versions::content_of(key.trimmed());
            if (rng.below(10) == 0) {
                const auto kept = std::next(shown.begin(), rng.between(0, shown.size() - 1));
                key.forget(kept->first);
                shown.erase(shown.begin(), kept);
            }
            for (const auto& [stamp, expected] : shown) {
                ASSERT_EQ(versions::content_of(key.as_of(stamp)), expected)
                    << "seed " << seed << " step " << step << " as of " << stamp.word;
            }
        }
        key.forget(time::kHlcMax);
        EXPECT_FALSE(key.has_a_past()) << "seed " << seed;
    }
}

constexpr Hlc kNow{std::uint64_t{1'700'000'000'000'000} << 12U};

TEST(Trim, LeavesNothingOfWhatWasRemoved) {
    Key key;
    for (int i = 0; i < 100; ++i) {
        key.run(kNow, crdt::setting("v"));
        EXPECT_EQ(key.rows(), 1U);
    }
    key.run(kNow, crdt::setting("v", {.expires_ms = (kNow.micros() / 1000) + 10}));
    EXPECT_EQ(key.rows(), 3U);  // The value, its expiry and the summary.
    key.run(kNow, crdt::setting("v"));
    EXPECT_EQ(key.rows(), 1U);
    key.run(kNow, crdt::key_remove);
    EXPECT_EQ(key.rows(), 0U);
    key.run(kNow, [](const KeyState& state, const Writer& writer) {
        return crdt::string_increment(state, 1, writer);
    });
    EXPECT_GT(key.rows(), 0U);
    key.run(kNow, crdt::key_remove);
    EXPECT_EQ(key.rows(), 0U);
    EXPECT_TRUE(key.trimmed().empty());
}

// Keys with elements are left alone, because not all elements are loaded here.
TEST(Trim, TouchesNoOtherElements) {
    Key key;
    for (const Bytes member : {"a", "b"}) {
        key.run(kNow, crdt::putting(Tag::kMember, member));
    }
    EXPECT_EQ(key.rows(), 3U);
    key.run(kNow, crdt::key_remove);
    EXPECT_EQ(versions::content_of(key.trimmed()), Bytes());
    EXPECT_GE(key.rows(), 3U);
}

#if DISTKV_MUTANTS
TEST(Trim, APlantedBugIsCaught) {
    const base::PlantedBug bug("trim_keeps_what_was_replaced");
    Key key;
    key.run(kNow, crdt::setting("v"));
    key.run(kNow, crdt::setting("v"));
    EXPECT_GT(key.rows(), 1U);
}
#endif

}  // namespace
}  // namespace distkv::storage
