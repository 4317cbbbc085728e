// Writes files that only their owner can read, and syncs them.
#pragma once

#include <filesystem>

#include "base/prelude.h"

namespace distkv::cli {

// Makes the folder and those above it. One that exists keeps its permissions.
Result<void> make_private_folder(const std::filesystem::path& folder);

// Takes all rights of the group and of others from a folder and from all in it, but follows no
// link. It goes on after a failure, and returns the first.
Result<void> close_to_others(const std::filesystem::path& folder);

// Fails if the file exists.
Result<void> write_private(const std::filesystem::path& file, const std::string& text);

// After a crash the file has its old text or its new one.
Result<void> replace_private(const std::filesystem::path& file, const std::string& text);

}  // namespace distkv::cli
