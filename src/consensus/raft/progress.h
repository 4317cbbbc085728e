// What a leader knows about one other member.
//
//               an append was acknowledged
//     probe ───────────────────────────────► replicate     probe: one append at a time, to find
//       │ ◄───────────────────────────────────  │                 where the logs agree
//       │     an append was rejected             │         replicate: a window of appends under way
//       ▼             needs what was cut         ▼         snapshot: nothing, until it has come
//     snapshot ◄─────────────────────────────────┘
#pragma once

#include "time/hlc.h"
#include "time/instant.h"

namespace distkv::raft {

enum class Pace : std::uint8_t { kProbe, kReplicate, kSnapshot };

class Progress {
public:
    explicit Progress(std::uint64_t next) : next(next) {}

    // The leader sets these as it learns. The only invariant is match < next.
    std::uint64_t match = 0;
    std::uint64_t next = 1;
    Pace pace = Pace::kProbe;
    std::uint64_t fetching = 0;  // The first entry that is being read from the disk for it.
    std::uint64_t snapshot_index = 0;
    std::uint64_t commit_told = 0;  // The highest commit that was sent to it.

    MonoTime heard{};              // When it last answered anything in this term.
    MonoTime lease_until{};        // It votes for no other before this, by the leader's clock.
    std::uint64_t read_acked = 0;  // The newest read_id that it has answered.
    Hlc ceiling_acked;

    // Track the appends in flight. For an append without entries, `last` is the index before it.
    void sent(std::uint64_t last, std::size_t bytes, MonoTime now);
    void acked(std::uint64_t index);
    // Returns the last index of the appends in flight that were sent before `at`, if there are any.
    [[nodiscard]] std::optional<std::uint64_t> sent_before(MonoTime at) const;
    [[nodiscard]] std::size_t inflight() const { return inflight_.size(); }
    [[nodiscard]] std::size_t inflight_bytes() const { return inflight_bytes_; }

    void to_probe(std::uint64_t next_index);
    // Streams from after `match`. A probe in flight from there counts as the first append.
    void to_replicate();
    void to_snapshot(std::uint64_t index);

private:
    struct Sent {
        std::uint64_t last;
        std::size_t bytes;
        MonoTime at;
    };
    std::deque<Sent> inflight_;
    std::size_t inflight_bytes_ = 0;
};

}  // namespace distkv::raft
