#include "node/settings/memory.h"

#include "service/users.h"

namespace distkv::node {
namespace {

// What a reactor takes with its smallest caches and buffers, and what it takes beside them. Most of
// the latter is free memory that the allocator holds for one thread, or for blocks of one size.
constexpr std::uint64_t kSmallReactorBytes = std::uint64_t{408} << 20;
constexpr std::uint64_t kReactorOwnBytes = std::uint64_t{232} << 20;
// The largest value counts often: it is copied on its way into the store, and a lookup and a
// compaction each hold one from every new file.
constexpr std::uint64_t kCopiesOfLargest = 49;
// Larger buffers would only make the replay after a crash longer.
constexpr std::uint64_t kWritesBytesMax = std::uint64_t{384} << 20;
constexpr std::uint64_t kInFlightBytesMax = std::uint64_t{1} << 30;
constexpr std::uint64_t kKeysBytesMin = std::uint64_t{16} << 20;
// The size of a cache that is not set, if the settings have no limit and set other sizes by hand.
// Files of release 1.0 are like that, and expect this default.
constexpr std::uint64_t kOmittedCacheBytes = std::uint64_t{256} << 20;

std::uint64_t set_or(std::uint64_t setting, std::uint64_t otherwise) {
    return setting != 0 ? setting : otherwise;
}

std::uint64_t beyond(std::uint64_t bytes, std::uint64_t taken) {
    return bytes - std::min(bytes, taken);
}

}  // namespace

Result<MemoryShares> divide_memory(const Settings& settings, std::uint64_t offered,
                                   std::size_t reactors) {
    const std::uint64_t least = reactors > 1 ? reactors * kReactorBytes : kMemoryBytesMin;
    MemoryShares shares{.limit = set_or(settings.memory_bytes, std::max(offered, least))};
    if (shares.limit < least) {
        return fail(Errc::kInvalid,
                    "memory.limit is too small for {} event loop "
                    "threads (node.reactors); use {}MiB or more",
                    reactors, least >> 20);
    }
    const std::uint64_t in_flight =
        shares.limit < kReactorBytes
            ? (shares.limit - kSmallReactorBytes) / kCopiesOfLargest
            : std::max(std::min(shares.limit / 8, kInFlightBytesMax), settings.reply_bytes);
    shares.in_flight = set_or(settings.in_flight_bytes, in_flight);
    const std::uint64_t largest = std::min(shares.in_flight, base::limits::kFrameBytesMax);
    const std::uint64_t working =
        (reactors * (kReactorOwnBytes + (kCopiesOfLargest * largest))) +
        beyond(shares.in_flight, reactors * largest * service::ClientLimits::kCopies);
    // When the sizes of values change, a cache or a buffer holds half-empty pages of the old sizes.
    // So it takes up to seven quarters of what it counts.
    const std::uint64_t left = beyond(shares.limit, working) / 7 * 4;
    const bool asks_more = shares.in_flight > shares.limit / 8 || (reactors > 1 && offered < least);
    const bool is_by_hand =
        settings.memory_bytes == 0 && (asks_more || settings.cache_bytes + settings.keys_bytes > 0);
    const std::uint64_t writes = kWritesBytesMax * reactors / std::min(reactors, kPartsMax);
    shares.writes = is_by_hand ? writes : std::min(left / 3, writes);
    const std::uint64_t room = beyond(left, shares.writes);
    const std::uint64_t cache = beyond(room, set_or(settings.keys_bytes, room / 2));
    shares.cache = std::max(set_or(settings.cache_bytes, is_by_hand ? kOmittedCacheBytes : cache),
                            reactors * base::limits::kBlockCacheBytesMin);
    const std::uint64_t keys = std::max(beyond(room, shares.cache), kKeysBytesMin);
    shares.keys = set_or(settings.keys_bytes, is_by_hand ? kOmittedCacheBytes : keys);
    const std::uint64_t caches = shares.cache + shares.keys;
    if (caches > room && settings.memory_bytes != 0) {
        return fail(Errc::kInvalid,
                    "memory.limit of {}MiB leaves {}MiB for memory.cache and memory.keys, "
                    "which take {}MiB; raise it, or lower those two or limits.in_flight",
                    shares.limit >> 20, room >> 20, caches >> 20);
    }
    shares.limit = std::max(shares.limit, working + ((shares.writes + caches) / 4 * 7));
    return shares;
}

}  // namespace distkv::node
