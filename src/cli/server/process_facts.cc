#include "cli/server/process_facts.h"

#include <sys/resource.h>
#include <unistd.h>

#include <fstream>

namespace distkv::cli {

std::optional<service::ProcessFacts> ask_process() {
    rusage usage{};
    std::uint64_t pages = 0;
    std::uint64_t resident_pages = 0;
    std::ifstream memory("/proc/self/statm");
    if (::getrusage(RUSAGE_SELF, &usage) != 0 || !(memory >> pages >> resident_pages)) {
        return std::nullopt;
    }
    const auto span = [](timeval value) {
        return std::chrono::seconds(value.tv_sec) + std::chrono::microseconds(value.tv_usec);
    };
    return service::ProcessFacts{
        .id = ::getpid(),
        .resident_bytes = resident_pages * static_cast<std::uint64_t>(::getpagesize()),
        .user_time = span(usage.ru_utime),
        .system_time = span(usage.ru_stime)};
}

}  // namespace distkv::cli
