// The two limits on how far another node's clock may be from ours.
//
//   own time        + lease limit             + refusal limit
//   ----|------------------|--------------------------|---------------->
//       the clock          it is named as off, but    its stamps are refused, with an
//       is right           its stamps are accepted    error that names the node
//
// The guard (control/probes/peer_clocks.h) applies them where a stamp would bind others: to the id
// of a request and to the ceiling that a leader asks for. It never applies to log entries, because
// every replica must apply the same ones.
//
// Stamps in the past are never refused. An honest message may be old by any queue or partition.
#pragma once

#include "time/instant.h"

namespace distkv::time {

struct SkewLimits {
    Duration refusal = 60s;
    Duration lease = 500ms;
};

}  // namespace distkv::time
