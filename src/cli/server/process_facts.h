// What the operating system says about this process.
#pragma once

#include <filesystem>

#include "service/service.h"

namespace distkv::cli {

std::optional<service::ProcessFacts> ask_process(std::uint64_t limit_bytes);

// Returns the default of memory.limit. It leaves room for the kernel's cache of the store's files:
// half of a machine, which others may use too, and a quarter of a container. A small machine keeps
// as little as a quarter, so that the node gets nearer to node::kReactorBytes.
std::uint64_t memory_offered(const std::filesystem::path& root = "/");

// Makes the allocator return free memory to the kernel, at the price of more page faults.
void prefer_small_footprint();

}  // namespace distkv::cli
