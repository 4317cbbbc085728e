#include "os/cpu_quota.h"

#include <fstream>

namespace distkv::os {

std::size_t cores_within_quota(std::size_t cores, const std::filesystem::path& root) {
    std::string line;
    // A line is "0::/path" in version 2 of control groups, and "4:cpu,cpuacct:/path" in version 1.
    for (std::ifstream groups(root / "proc/self/cgroup"); std::getline(groups, line);) {
        std::string names = line.substr(0, line.find('/'));
        std::ranges::replace(names, ':', ',');
        const bool is_old = names.contains(",cpu,");
        if (!is_old && !line.starts_with("0::/")) {
            continue;
        }
        // Each group above ours limits it too. A container may see its own group as the topmost.
        std::filesystem::path group = root / "sys/fs/cgroup" / (is_old ? "cpu" : "");
        for (const auto& name : "." / std::filesystem::path(line.substr(line.find('/') + 1))) {
            group /= name;
            std::int64_t quota = 0;  // Without a limit the file says "max" or -1.
            std::int64_t period = 0;
            if (is_old) {
                std::ifstream(group / "cpu.cfs_quota_us") >> quota;
                std::ifstream(group / "cpu.cfs_period_us") >> period;
            } else {
                std::ifstream(group / "cpu.max") >> quota >> period;
            }
            if (quota > 0 && period > 0) {
                cores = std::min(cores, static_cast<std::size_t>(quota / period));
            }
        }
    }
    return std::max<std::size_t>(cores, 1);
}

}  // namespace distkv::os
