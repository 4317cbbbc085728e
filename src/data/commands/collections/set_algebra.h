// Combines sets, which are named by their keys; at least one. A missing key is an empty set, and a
// key of another type is kInvalid (WRONGTYPE).
#pragma once

#include "commands/table.h"

namespace distkv::commands {

using Members = std::vector<Bytes>;

Result<Members> union_of(Workspace& keys, wire::RespArguments names);
// Walks the first set, and looks its members up in the others.
Result<Members> difference_of(Workspace& keys, wire::RespArguments names);
// Walks the smallest set, and looks its members up in the others.
Result<Members> intersection_of(Workspace& keys, wire::RespArguments names);
// Stops when it has found `most` members.
Result<Members> part_of_intersection(Workspace& keys, wire::RespArguments names,
                                     std::uint64_t most);

// Sorts the members by value if they are few, and all are integers: Redis answers them so.
void sort_if_integers(Members& members);

}  // namespace distkv::commands
