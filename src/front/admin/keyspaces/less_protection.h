// Finds the changes of a keyspace that lower its protection, and so need the operator's consent.
#pragma once

#include "directory/state.h"

namespace distkv::admin {

// Says what the keyspace could lose after this command; empty if it is as safe as before.
std::string protection_lost_by(const directory::State& state, const directory::Command& command);

// The server appends this to that sentence when it refuses a change that was not forced.
inline constexpr std::string_view kConsentNeeded = "; add ?forced=true to confirm";

}  // namespace distkv::admin
