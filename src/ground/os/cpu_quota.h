// The limit on CPU time that a container or a systemd unit sets through control groups.
#pragma once

#include <filesystem>

#include "base/prelude.h"

namespace distkv::os {

// Returns how many of `cores` this process may keep busy: whole ones, and at least one.
std::size_t cores_within_quota(std::size_t cores, const std::filesystem::path& root = "/");

}  // namespace distkv::os
