#include "cli/server/process_facts.h"

#include <unistd.h>

#include <fstream>

#include <gtest/gtest.h>

namespace distkv::cli {
namespace {

// Returns the MiB that a machine offers, if it has these files. By default it has 8 GiB.
std::uint64_t offered_with(std::map<std::string, std::string> files) {
    const std::filesystem::path root =
        testing::TempDir() + "distkv-machine-" + std::to_string(::getpid());
    files.emplace("proc/meminfo", "MemTotal:        8388608 kB\nMemFree:            1024 kB\n");
    for (const auto& [name, text] : files) {
        std::filesystem::create_directories((root / name).parent_path());
        std::ofstream(root / name) << text;
    }
    const std::uint64_t offered = memory_offered(root);
    std::filesystem::remove_all(root);
    return offered >> 20;
}

TEST(MemoryOffered, FollowsTheMachineOrTheTightestControlGroup) {
    const std::string own = "proc/self/cgroup";
    const std::string gib = "1073741824\n";
    EXPECT_EQ(offered_with({}), 4096U);
    EXPECT_EQ(offered_with({{"proc/meminfo", "MemTotal: 1900000 kB\n"}}), 1280U);
    EXPECT_EQ(offered_with({{"proc/meminfo", "MemTotal: 1048576 kB\n"}}), 768U);
    EXPECT_EQ(offered_with({{own, "0::/\n"}, {"sys/fs/cgroup/memory.max", "max\n"}}), 4096U);
    EXPECT_EQ(offered_with({{own, "0::/\n"}, {"sys/fs/cgroup/memory.max", gib}}), 768U);
    EXPECT_EQ(offered_with({{own, "0::/a/b/c\n"},
                            {"sys/fs/cgroup/a/memory.max", gib},
                            {"sys/fs/cgroup/a/b/memory.max", "2147483648\n"},
                            {"sys/fs/cgroup/a/b/c/memory.max", "max\n"}}),
              768U);
    const std::string old = "5:cpu:/other\n4:memory:/docker/1\n0::/\n";
    const std::string top = "sys/fs/cgroup/memory/memory.limit_in_bytes";
    EXPECT_EQ(offered_with({{own, old}, {top, gib}}), 768U);
    EXPECT_EQ(offered_with({{own, old}, {top, "9223372036854771712\n"}}), 4096U);
    EXPECT_EQ(
        offered_with({{own, old}, {"sys/fs/cgroup/memory/docker/1/memory.limit_in_bytes", gib}}),
        768U);
}

}  // namespace
}  // namespace distkv::cli
