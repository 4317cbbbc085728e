// Turns the changes of a source into the steps of a view or an index.
#pragma once

#include "lua/interpreter.h"
#include "service/views.h"

namespace distkv::node {

using ViewSteps = std::vector<commands::ViewBatch::Step>;

// The change is no flush. Each event has all its targets, in whichever partitions. kInvalid says
// why the view cannot go on.
Task<Result<ViewSteps>> steps_for(World& world, lua::Interpreter& interpreter,
                                  const service::View& view, const service::Feed::Item& item);

// Whether FLUSHDB has made changes that no steps can express.
[[nodiscard]] bool needs_rebuild(const service::View& view,
                                 std::span<const service::Feed::Item> items);

}  // namespace distkv::node
