#include "cli/server/process_facts.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>

#include "node/settings/memory.h"

// It is in cmake/allocator.cc, which builds with sanitizers lack.
extern "C" [[gnu::weak]] void distkv_avoid_huge_pages();

namespace distkv::cli {

namespace {

// Since Linux 6.2 the folder's size is that number, so nothing has to be listed.
std::uint64_t count_open_files() {
    struct stat folder{};
    if (::stat("/proc/self/fd", &folder) == 0 && folder.st_size > 0) {
        return folder.st_size;
    }
    std::error_code error;
    std::uint64_t count = 0;
    for (std::filesystem::directory_iterator each("/proc/self/fd", error);
         each != std::filesystem::directory_iterator(); each.increment(error)) {
        ++count;
    }
    return count;
}

}  // namespace

std::optional<service::ProcessFacts> ask_process(std::uint64_t limit_bytes) {
    rusage usage{};
    rlimit files{};
    std::uint64_t pages = 0;
    std::uint64_t resident_pages = 0;
    std::ifstream memory("/proc/self/statm");
    if (::getrusage(RUSAGE_SELF, &usage) != 0 || ::getrlimit(RLIMIT_NOFILE, &files) != 0 ||
        !(memory >> pages >> resident_pages)) {
        return std::nullopt;
    }
    const auto span = [](timeval value) {
        return std::chrono::seconds(value.tv_sec) + std::chrono::microseconds(value.tv_usec);
    };
    return service::ProcessFacts{
        .id = ::getpid(),
        .resident_bytes = resident_pages * static_cast<std::uint64_t>(::getpagesize()),
        .resident_bytes_peak = static_cast<std::uint64_t>(usage.ru_maxrss) * 1024,
        .limit_bytes = limit_bytes,
        .user_time = span(usage.ru_utime),
        .system_time = span(usage.ru_stime),
        .virtual_bytes = pages * static_cast<std::uint64_t>(::getpagesize()),
        .open_files_max = files.rlim_cur,
        .open_files = count_open_files};
}

std::uint64_t memory_offered(const std::filesystem::path& root) {
    std::string line;
    std::uint64_t machine_kib = 0;
    std::ifstream(root / "proc/meminfo") >> line >> machine_kib;  // It begins with "MemTotal:".
    std::uint64_t offered = std::clamp(node::kReactorBytes, machine_kib * 512, machine_kib * 768);
    // A line is "0::/path" in version 2 of control groups, and "4:memory:/path" in version 1.
    for (std::ifstream groups(root / "proc/self/cgroup"); std::getline(groups, line);) {
        const bool is_old = line.contains(":memory:/");
        if (!is_old && !line.starts_with("0::/")) {
            continue;
        }
        // Each group above ours limits it too. A container may see its own group as the topmost.
        std::filesystem::path group = root / "sys/fs/cgroup" / (is_old ? "memory" : "");
        for (const auto& name : "." / std::filesystem::path(line.substr(line.find('/') + 1))) {
            group /= name;
            std::ifstream file(group / (is_old ? "memory.limit_in_bytes" : "memory.max"));
            if (std::uint64_t bytes = 0; file >> bytes) {  // Without a limit it may say "max".
                offered = std::min(offered, bytes / 4 * 3);
            }
        }
    }
    return offered;
}

void prefer_small_footprint() {
    if (distkv_avoid_huge_pages != nullptr) {
        distkv_avoid_huge_pages();
    }
}

}  // namespace distkv::cli
