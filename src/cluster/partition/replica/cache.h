// What the leader of a partition with a memory limit knows for evicting: how large the partition is
// about to be, which keys were used lately, and which have been sampled. It is bounded, and ends
// with the leader's term. See docs/decisions/0031-eviction.md.
#pragma once

#include "base/rng.h"
#include "model/memory_limit.h"
#include "partition/state/key_counts.h"
#include "storage/scan.h"

namespace distkv::partition {

// Tracks when and how often keys were used. A new key replaces the least worthy of eight.
class Uses {
public:
    using Worth = std::pair<std::uint64_t, std::uint64_t>;  // The lowest is evicted first.

    // `keys` is how many the partition has; the table grows with it.
    void note(ByteView key, model::Eviction by, Hlc now, std::int64_t keys);
    // Returns the count of uses, if the policy needs it, and the last use. Zeros if unknown.
    [[nodiscard]] Worth worth_of(std::uint32_t hash, model::Eviction by, Hlc now) const;
    [[nodiscard]] std::uint64_t count_of(ByteView key, Hlc now) const;

private:
    struct Use {
        std::uint32_t hash = 0;
        std::uint32_t count = 0;  // As of `at`. It halves every minute.
        Hlc at;

        [[nodiscard]] std::uint32_t count_at(Hlc now) const;
        [[nodiscard]] Worth worth(model::Eviction by, Hlc now) const;
    };
    Use& place_for(std::uint32_t hash, model::Eviction by, Hlc now);

    std::vector<Use> places_;
};

class Cache {
public:
    struct Candidate {
        storage::ScannedKey key;
        std::uint32_t hash = 0;
        std::uint64_t lot = 0;  // Drawn at random.
        Uses::Worth worth = {};
    };

    // Records what a pending entry will add to the counts.
    void note_appended(std::uint64_t index, const KeyCounts& adds);
    void note_applied(std::uint64_t index);
    // What the pending entries will add.
    [[nodiscard]] const KeyCounts& pending() const { return pending_; }

    // The size up to which writes are accepted. It is the limit, unless the partition was larger
    // when the limit was set. Then it drops by half of what is evicted, so that writes continue.
    [[nodiscard]] std::uint64_t allowed() const { return allowed_; }
    void note_limit(std::uint64_t limit, std::uint64_t size);
    void note_freed(std::uint64_t bytes);

    [[nodiscard]] bool wants_samples() const { return samples_owed_ > 0 || candidates_.empty(); }
    [[nodiscard]] bool has_candidates() const { return !candidates_.empty(); }
    void add_sample(storage::ScannedKey key, base::Rng& rng);
    void forgive_samples() { samples_owed_ = 0; }

    // Returns the candidates to evict first: enough to free `bytes`, at most what fits one entry.
    std::span<const Candidate> choose(std::uint64_t bytes, model::Eviction by, Hlc now);
    // Forgets the first `count` of the chosen candidates.
    void drop(std::size_t count);

    Uses uses;
    Bytes cursor;                // Where sampling resumes; empty means at the first key.
    bool lap_found_none = true;  // This pass over the keys has found none to evict so far.

private:
    static constexpr std::size_t kCandidatesMax = 256;

    std::deque<std::pair<std::uint64_t, KeyCounts>> appended_;
    KeyCounts pending_;
    std::uint64_t limit_ = 0;
    std::uint64_t allowed_ = 0;
    std::vector<Candidate> candidates_;
    std::int64_t samples_owed_ = kCandidatesMax;
};

}  // namespace distkv::partition
