// One region's copy of one key, for tests that script the order of writes and deliveries.
#pragma once

#include <gtest/gtest.h>

#include "crdt/merge.h"
#include "crdt/writer.h"

namespace distkv::crdt {

class Replica {
public:
    explicit Replica(std::uint64_t region, std::uint64_t incarnation = 1)
        : origin{model::RegionId{region}, incarnation} {}

    const model::Origin origin;
    KeyState state;
    model::VersionVector seen;
    Effects log;  // All that it ever wrote, in order.

    [[nodiscard]] Hlc now() const { return {clock_}; }
    void wait_ms(std::uint64_t by) { clock_ += (by * 1000) << Hlc::kCounterBits; }

    // Runs a command, merges its effects into this replica, and returns its outcome.
    auto run(const auto& command, const auto&... arguments) {
        const Writer writer{{{++clock_}, origin}, seen};
        auto outcome = command(std::as_const(state), arguments..., writer);
        if (outcome.has_value()) {
            for (const Effect& effect : outcome->effects) {
                take(effect);
                log.push_back(effect);
            }
        }
        return outcome;
    }

    void take(const Effect& effect) {
        ASSERT_TRUE(check_cell(effect.field, effect.cell).has_value());
        merge(state, effect);
        seen.raise(effect.cell.dot);
        clock_ = std::max(clock_, effect.cell.dot.hlc.word);
    }

    // Merges what the other replica has written since the last pull.
    void pull(const Replica& other) {
        for (std::size_t& at = pulled_[other.origin]; at < other.log.size(); ++at) {
            take(other.log[at]);
        }
    }

    [[nodiscard]] Bytes digest_bytes() const {
        base::Encoder out;
        digest(state, out);
        return std::move(out).take();
    }

private:
    std::uint64_t clock_ = std::uint64_t{1'700'000'000'000'000} << Hlc::kCounterBits;
    std::map<model::Origin, std::size_t> pulled_;
};

// Delivers all writes to all replicas.
template <class Replicas>
void sync(Replicas& replicas) {
    for (auto& to : replicas) {
        for (const auto& from : replicas) {
            if (to.origin != from.origin) {
                to.pull(from);
            }
        }
    }
}

class TwoRegions : public testing::Test {
protected:
    // Delivers the writes of each to the other, which must make them agree.
    void exchange() {
        a.pull(b);
        b.pull(a);
        EXPECT_EQ(a.digest_bytes(), b.digest_bytes());
        EXPECT_EQ(a.state.summary.live, b.state.summary.live);
    }

    Replica a{1};
    Replica b{2};
};

}  // namespace distkv::crdt
