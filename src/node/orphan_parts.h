// All orphans of a cluster are `co_await orphans::list_all(orphan_parts(running))`.
#pragma once

#include "node/assembly.h"
#include "orphans/parts.h"

namespace distkv::node {

orphans::Parts orphan_parts(Running& running);

}  // namespace distkv::node
