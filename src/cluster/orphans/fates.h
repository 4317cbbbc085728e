// Asks the homes of a keyspace whether they have writes that a branch holds beyond its cutoff.
//
//     question: byte version, 1; varint group; then of each write, as varints: coordinator,
//               incarnation, sequence, reign, stamp, cutoff
//     answer:   one byte for each write (partition::Fate)
//
// A region that was dropped from an active keyspace asks instead what the others have kept.
//
//     question: byte version, 1; varint group; varint a policy version that has the drop
//     answer:   a version vector; varint the leader's term; its tenures (release 1.0 sends neither)
//
// A voter that has diverged from its group asks the same.
#pragma once

#include "orphans/orphan.h"
#include "orphans/parts.h"

namespace distkv::orphans {

void serve_fates(const Parts& parts);

// After this, a retry of a request that is not present has no effect.
Task<Result<std::vector<partition::Fate>>> ask_fates(const Parts& parts, KeyspaceId keyspace,
                                                     std::span<const Orphan> orphans);

// Returns the writes that the home's partition has. For dropped origins the answer is final.
Task<Result<model::VersionVector>> ask_kept(const Parts& parts, GroupId home);

// Returns what the replica on this node has and its group's leader lacks.
Task<Result<partition::Loss>> ask_loss(const Parts& parts, GroupId group);

}  // namespace distkv::orphans
