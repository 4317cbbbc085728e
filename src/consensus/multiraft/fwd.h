// What the headers of a host's parts need in order to name each other.
#pragma once

#include "base/prelude.h"

namespace distkv::multiraft {

struct Context;
struct Group;
class Loop;
class Replicas;
class Retention;
class Sleep;
class Snapshots;

// Runs an action when it is destroyed: also if the task that holds it is cancelled, or never began.
using Guard = std::shared_ptr<void>;
[[nodiscard]] Guard on_exit(auto action) {
    return {nullptr, [action = std::move(action)](void*) { action(); }};
}

}  // namespace distkv::multiraft
