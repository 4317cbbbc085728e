// How large a keyspace may become, and which keys are evicted when it is full: Redis's `maxmemory`
// and `maxmemory-policy` (docs/guide/caches.md).
#pragma once

#include "base/prelude.h"

namespace distkv::model {

enum class Eviction : std::uint8_t {
    kVolatileLru = 0,
    kVolatileLfu = 1,
    kVolatileRandom = 2,
    kVolatileTtl = 3,
    kAllkeysLru = 4,
    kAllkeysLfu = 5,
    kAllkeysRandom = 6,
    kNone = 7,
};

inline bool goes_by_frequency(Eviction by) {
    return by == Eviction::kVolatileLfu || by == Eviction::kAllkeysLfu;
}
inline bool goes_by_use(Eviction by) {
    return by == Eviction::kVolatileLru || by == Eviction::kAllkeysLru || goes_by_frequency(by);
}

struct MemoryLimit {
    std::uint64_t bytes = 0;  // Of keys and values. 0: no limit.
    Eviction eviction = Eviction::kNone;

    [[nodiscard]] bool is_set() const { return bytes > 0; }
    // Whether a key may be evicted; `expires` says whether it has an expiry.
    [[nodiscard]] bool may_evict(bool expires) const {
        return eviction != Eviction::kNone && (expires || eviction >= Eviction::kAllkeysLru);
    }
    bool operator==(const MemoryLimit&) const = default;
};

std::string_view name_of(Eviction eviction);  // "allkeys-lru"

// Both take any case, and fail with Redis's text.
Result<Eviction> parse_eviction(std::string_view text);
// "1000", "1k" (1000), "1kb" or "1KiB" (1024); the same with m and g.
Result<std::uint64_t> parse_memory(std::string_view text);

}  // namespace distkv::model
