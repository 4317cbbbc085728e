// The commands on keys of any type that have files of their own. Their rows are in any_type.cc.
#pragma once

#include "commands/table.h"

namespace distkv::commands {

// sort.cc
base::Result<void> sort(Invocation& call);
wire::RespArguments key_stored_by_sort(wire::RespArguments words);

// object.cc
base::Result<void> object_encoding(Invocation& call);
base::Result<void> object_freq(Invocation& call);
base::Result<void> object_idletime(Invocation& call);
base::Result<void> object_refcount(Invocation& call);
base::Result<void> memory_usage(Invocation& call);

}  // namespace distkv::commands
