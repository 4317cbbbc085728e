// A replica of an active branch that the directory has dropped lists the writes of its region that
// the remaining regions lack. Then it destroys itself (decision 41). So does an active replica that
// its group has outgrown (decision 63).
//
// Its group is unknown now, so it commits nothing more. Each replica therefore works alone, and
// reads its whole log: it cannot know how much of that was acknowledged. Nothing is durable here.
// After a crash it lists again, which changes nothing.
#pragma once

#include "orphans/parts.h"

namespace distkv::orphans {

// Whether the reconciler leaves the group's replica on this node to list_and_destroy().
[[nodiscard]] bool must_list_and_destroy(const Parts& parts, GroupId group);

// After an error, call it again.
Task<Result<void>> list_and_destroy(const Parts& parts, GroupId group);

}  // namespace distkv::orphans
