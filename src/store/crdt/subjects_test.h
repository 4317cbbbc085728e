// The random commands of each type, and a single-copy model of the type. The model is what the type
// would be in a single region.
#pragma once

#include <memory>
#include <vector>

#include "crdt/regions_test.h"

namespace distkv::crdt::test {

// Returns a subject for each type, except those that need rights or a context.
std::vector<std::unique_ptr<Subject>> all_subjects();

}  // namespace distkv::crdt::test
