// A node of weight 0 may vote in the directory, but never has a replica of a partition.
#pragma once

#include "directory/contents.h"

namespace distkv::directory {

inline bool holds_no_data(const Member& member) {
    return member.info.weight == 0;
}

inline bool takes_replicas(const Member& member) {
    return member.state == MemberState::kServing && !holds_no_data(member);
}

}  // namespace distkv::directory
