#include <unistd.h>

#include <fstream>

#include <gtest/gtest.h>

#include "os/node.h"

namespace distkv::os {
namespace {

// Returns how many of 16 cores a process in these groups may use, if /sys/fs/cgroup has the files.
std::size_t cores_with(const std::string& groups, std::map<std::string, std::string> files) {
    const std::filesystem::path root =
        testing::TempDir() + "distkv-quota-" + std::to_string(::getpid());
    files.emplace("../../../proc/self/cgroup", groups);
    for (const auto& [name, text] : files) {
        const auto file = (root / "sys/fs/cgroup" / name).lexically_normal();
        std::filesystem::create_directories(file.parent_path());
        std::ofstream(file) << text << '\n';
    }
    const std::size_t cores = cores_within_quota(16, root);
    std::filesystem::remove_all(root);
    return cores;
}

TEST(CpuQuota, IsThatOfTheTightestGroup) {
    EXPECT_EQ(cores_with("", {}), 16U);
    EXPECT_EQ(cores_with("0::/", {{"cpu.max", "max 100000"}}), 16U);
    EXPECT_EQ(cores_with("0::/", {{"cpu.max", "450000 100000"}}), 4U);
    EXPECT_EQ(cores_with("0::/", {{"cpu.max", "50000 100000"}}), 1U);
    EXPECT_EQ(cores_with("0::/", {{"cpu.max", "6400000 100000"}}), 16U);
    EXPECT_EQ(cores_with("0::/a/b", {{"a/b/cpu.max", "200000 50000"}}), 4U);
    EXPECT_EQ(cores_with("0::/a/b/c", {{"a/cpu.max", "600000 100000"},
                                       {"a/b/cpu.max", "800000 100000"},
                                       {"a/b/c/cpu.max", "max 100000"},
                                       {"other/cpu.max", "100000 100000"}}),
              6U);
}

TEST(CpuQuota, IsFoundInVersion1) {
    const auto with = [](const std::string& groups, const std::string& folder, const char* quota) {
        return cores_with(groups, {{folder + "/cpu.cfs_quota_us", quota},
                                   {folder + "/cpu.cfs_period_us", "100000"}});
    };
    EXPECT_EQ(with("2:cpu:/pod\n0::/", "cpu/pod", "400000"), 4U);
    EXPECT_EQ(with("2:cpu,cpuacct:/pod", "cpu/pod", "400000"), 4U);
    EXPECT_EQ(with("2:cpuacct,cpu:/pod", "cpu", "400000"), 4U);
    EXPECT_EQ(with("2:cpu:/pod", "cpu/pod", "-1"), 16U);
    EXPECT_EQ(with("3:cpuset:/pod\n2:cpu:/", "cpu/pod", "400000"), 16U);
}

}  // namespace
}  // namespace distkv::os
