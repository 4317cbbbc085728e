// Asks the homes of a keyspace whether they have writes that a branch holds beyond its cutoff.
//
//     question: byte version, 1; varint group; then of each write, as varints: coordinator,
//               incarnation, sequence, reign, stamp, cutoff
//     answer:   one byte for each write (partition::Fate)
#pragma once

#include <span>
#include <vector>

#include "orphans/orphan.h"
#include "orphans/parts.h"

namespace distkv::orphans {

void serve_fates(const Parts& parts);

// After this, a retry of a request that is not present has no effect.
world::Task<base::Result<std::vector<partition::Fate>>> ask_fates(const Parts& parts,
                                                                  model::KeyspaceId keyspace,
                                                                  std::span<const Orphan> orphans);

}  // namespace distkv::orphans
