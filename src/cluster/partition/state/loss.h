// Writes that a branch holds beyond its cutoff (reigns.h), and what the home knows about them.
#pragma once

#include "partition/state/record.h"

namespace distkv::partition {

// A branch at `tip` must list its writes above `cutoff` before it takes them back, or a copy
// replaces them.
struct Loss {
    Tip tip;
    Hlc cutoff;
    bool is_forgotten =
        false;  // An old disk has lost them (state/reigns.h), and no failover says so.

    bool operator==(const Loss&) const = default;
};

// The incarnation in the id of a request that writes orphans again.
inline constexpr std::uint64_t kRepairIncarnation = UINT64_MAX;

// Stands for the reign of a forgotten write. The home has its true reign, but not the write.
inline constexpr std::uint64_t kForgottenReign = UINT64_MAX;

struct LostWrite {
    model::ProposalId request;  // Sequence 0: not known.
    std::uint64_t reign = 0;    // The epoch in which its reign began.
    Hlc at;
    Hlc cutoff;

    bool operator==(const LostWrite&) const = default;
};

enum class Fate : std::uint8_t {
    kLost = 0,
    kPresent = 1,  // The home has the write, or has run the same request.
    kUnsure = 2,   // The home lacks the write, but may have its effect.
};

Fate fate_of(const LostWrite& write, const Record& home);

}  // namespace distkv::partition
