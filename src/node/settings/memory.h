// Divides `memory.limit` among all that is large in a node. Decision 69 has the measurements
// behind the numbers, and docs/operate/memory.md shows the results.
#pragma once

#include "node/settings/settings.h"

namespace distkv::node {

// A reactor needs this much for values of the largest size. A node with less has only one reactor,
// and takes only smaller requests.
inline constexpr std::uint64_t kReactorBytes = std::uint64_t{1280} << 20;
inline constexpr std::uint64_t kMemoryBytesMin = std::uint64_t{512} << 20;
// The reactors divide the write buffers into at most this many parts, because smaller buffers make
// small files, which are slow. With more reactors, the buffers take more memory in total.
inline constexpr std::size_t kPartsMax = 4;

// In bytes, for all reactors together.
struct MemoryShares {
    std::uint64_t limit = 0;
    std::uint64_t cache = 0;
    std::uint64_t keys = 0;
    std::uint64_t writes = 0;  // All that holds writes on their way into the store's files.
    std::uint64_t in_flight = 0;
};

// `offered` is the memory that the machine offers, and is the limit if the settings have none. Such
// a limit grows to what the settings need. So only a limit that the operator has set can be too
// small, which is kInvalid.
Result<MemoryShares> divide_memory(const Settings& settings, std::uint64_t offered,
                                   std::size_t reactors);

}  // namespace distkv::node
