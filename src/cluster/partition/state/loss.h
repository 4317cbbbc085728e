// Writes that a branch holds beyond its cutoff (reigns.h), and what the home knows about them.
#pragma once

#include "partition/state/record.h"

namespace distkv::partition {

// A branch at `tip` must list its writes above `cutoff` before it takes them back, or a copy
// replaces them.
struct Loss {
    Tip tip;
    Hlc cutoff;
    // The home has lost the writes with an old disk (state/reigns.h), so no failover records it.
    bool is_forgotten = false;

    bool operator==(const Loss&) const = default;
};

// The incarnation in the id of a request that writes orphans again.
inline constexpr std::uint64_t kRepairIncarnation = UINT64_MAX;

// Stands for the reign of a write that the home has lost with an old disk. With its true reign,
// fate_of() would take the write for present, because the home still knows that reign.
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

// Judges whether the home has a write that another branch holds beyond its cutoff. A client may
// have sent the same request again after the failover, so a missing stamp alone does not prove a
// loss. The verdict is kLost only if the home would remember the request, had it run it.
Fate fate_of(const LostWrite& write, const Record& home);

}  // namespace distkv::partition
