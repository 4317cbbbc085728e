// What a client carries from one node to another to continue its session. Wherever it reads next,
// it finds its own writes, and nothing older than what it has read. access/tokens.h makes a signed
// text of it.
#pragma once

#include "model/region_stamps.h"
#include "time/hlc.h"

namespace distkv::model {

struct SessionToken {
    Hlc seen;                   // The client has seen everything up to this stamp.
    std::uint64_t checked = 0;  // The last loss that it was checked against (losses.h).
    Hlc unprotected = {};       // Its last write that did not wait for the standbys.
    Hlc snapshot = {};          // Its snapshots have shown rows up to this stamp.
    RegionStamps regions = {};  // What each region of active keyspaces has shown it.

    bool operator==(const SessionToken&) const = default;
};

}  // namespace distkv::model
