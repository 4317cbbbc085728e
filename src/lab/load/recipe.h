// A recipe says which actions a load consists of, in which shares, and on which keys. YCSB's
// workloads are known by name, except E: it reads ranges of keys in order, and Redis' protocol has
// no command for that.
#pragma once

#include "base/prelude.h"

namespace distkv::load {

enum class Action : std::uint8_t { kRead, kUpdate, kInsert, kReadModifyWrite };
inline constexpr std::size_t kActions = 4;
inline constexpr std::array<std::string_view, kActions> kActionNames = {"read", "update", "insert",
                                                                        "modify"};

enum class Distribution : std::uint8_t {
    kUniform,
    kZipfian,     // A few scattered keys get most operations.
    kLatest,      // Zipfian too: the newest key is the most popular.
    kSequential,  // All keys in order, again and again.
};
inline constexpr std::array<std::string_view, 4> kDistributionNames = {"uniform", "zipfian",
                                                                       "latest", "sequential"};

struct Recipe {
    std::array<std::uint32_t, kActions> percent{};  // Of all operations; 100 together.
    Distribution distribution = Distribution::kUniform;
};

// "a" to "f", "get", "set" (or "put"), or shares: "read=80,update=15,insert=5".
Result<Recipe> parse_recipe(std::string_view text);
Result<Distribution> parse_distribution(std::string_view text);

}  // namespace distkv::load
