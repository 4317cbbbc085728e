// One core that a test drives directly. Some rules are easier to state for one replica than for a
// group under chaos.
#pragma once

#include "raft/core.h"

namespace distkv::raft {

inline constexpr ReplicaId kOne{1};
inline constexpr ReplicaId kTwo{2};
inline constexpr ReplicaId kThree{3};

std::vector<Member> members(const std::vector<std::uint64_t>& ids);
std::vector<Member> up_to(std::uint64_t first, std::uint64_t last);
Membership voters_up_to(std::uint64_t count);
Options test_options(ReplicaId id);
Message message_to_one(MessageKind kind, ReplicaId from, std::uint64_t term);
Entry normal(std::uint64_t index, std::uint64_t term, Bytes body = "x");

// Replica 1, with a disk that answers at once unless it is told to wait.
class OneReplica {
public:
    explicit OneReplica(const Start& start, Options options = test_options(kOne));

    void step(Input input);
    void pass(Duration time) { now_ += time; }
    void disk_waits(bool waits) { disk_waits_ = waits; }
    // Makes it the leader with replica 2's vote, and commits its no-op.
    void lead();

    // Returns the last message of this kind that it sent.
    [[nodiscard]] const Message* said(MessageKind kind) const;

    std::vector<Message> sent{};
    std::vector<Persist> persists{};
    std::vector<Entry> applied{};
    std::vector<Fetch> fetches{};
    std::vector<Proposed> proposed{};
    std::vector<ReadReady> reads{};

    [[nodiscard]] Core& core() { return core_; }
    [[nodiscard]] MonoTime now() const { return now_; }

private:
    void obey();
    void obey(Effects effects);

    MonoTime now_{std::chrono::seconds(10)};
    bool disk_waits_ = false;
    Core core_;
};

inline Persisted answer_to(const Persist& persist) {
    const bool has = !persist.entries.empty();
    return {.sequence = persist.sequence,
            .last = has ? persist.entries.back().position() : Position{}};
}

}  // namespace distkv::raft
