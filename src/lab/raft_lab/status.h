// The status of a core as text, for the traces of the lab and of simulated runs.
#pragma once

#include "raft/core.h"

namespace distkv::raft_lab {

std::string_view name_of(raft::Role role);

// "leader", or "learner" for a follower that may not vote.
std::string_view role_name(const raft::Status& status);

// One line: {"id":1,"role":"follower","term":3,"vote":0,"leader":2,"commit":7,"first":1,"last":8,
// "terms":[1,1,2],"voters":[1,2,3],"learners":[]}; "outgoing" is there while the group is joint.
std::string to_json(const raft::Status& status);

}  // namespace distkv::raft_lab
