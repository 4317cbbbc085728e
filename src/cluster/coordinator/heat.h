// Finds the partitions and keys that this node's clients use most, from a sample of their requests.
#pragma once

#include "base/rng.h"
#include "model/key_name.h"
#include "time/instant.h"

namespace distkv::coordinator {

class Heat {
public:
    static constexpr std::size_t kKeyBytesMax = 256;  // Longer keys count by their beginning.

    struct Uses {
        std::uint64_t reads = 0;
        std::uint64_t writes = 0;
    };
    using Partition = std::pair<KeyspaceId, SlotId>;  // With its first slot.
    struct Table {
        std::map<Partition, Uses> partitions;
        std::map<std::pair<Partition, Bytes>, Uses> keys;  // Only frequent ones.
    };

    explicit Heat(base::Rng rng) : rng_(rng) {}

    // Call this for each operation. If it returns true, add() its keys.
    bool samples() { return --until_sample_ == 0 && draw_next(); }
    void add(const Partition& partition, ByteView key, bool writes, MonoTime now);

    // Returns estimates for each second, over the last 5 to 10 s. Those of partitions add up.
    Table rates(MonoTime now);
    // Whether its reads are worth spreading. That costs each replica its polls.
    bool is_hot(const Partition& partition, MonoTime now);

private:
    bool draw_next();
    void advance(MonoTime now);
    [[nodiscard]] std::uint64_t rate_of(std::uint64_t uses, MonoTime now) const;

    base::Rng rng_;
    std::uint16_t until_sample_ = 1;  // Invariant: at least 1.
    std::uint16_t weight_ = 1;        // The last sample stands for so many operations,
    std::uint16_t next_weight_ = 1;   // and the next one for so many.
    std::uint16_t drawn_ = 0;  // Samples of this period, until their weight is at its greatest.
    Table present_;            // The samples since `turned_at_`,
    Table former_;             // and those of the period before.
    MonoTime turned_at_{};
};

}  // namespace distkv::coordinator
