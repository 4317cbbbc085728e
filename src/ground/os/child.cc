#include "os/child.h"

#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <csignal>
#include <ctime>

#include "os/run_program.h"

namespace distkv::os {

namespace {

// May return false before the timeout.
bool is_readable(const Fd& fd, Duration patience) {
    pollfd ready{.fd = fd.get(), .events = POLLIN, .revents = 0};
    // poll() takes a negative timeout to mean for ever.
    const auto ms = std::clamp<std::int64_t>((patience + 999us) / 1ms, 0, INT_MAX);
    return ::poll(&ready, 1, static_cast<int>(ms)) > 0;
}

}  // namespace

Result<Child> Child::start(const std::vector<std::string>& words) {
    Spawned child = TRY(spawn(words, ErrorStream::kShared));
    return Child(child.pid, std::move(child.output));
}

Child::Child(Child&& other) noexcept
    : pid_(std::exchange(other.pid_, -1)),
      output_(std::move(other.output_)),
      heard_(std::move(other.heard_)) {}

Child::~Child() {
    kill();
}

Result<std::string> Child::hear(Duration patience) {
    const MonoTime end = mono_now() + patience;
    for (bool last_look = false;;) {
        const std::size_t newline = heard_.find('\n');
        if (newline != std::string::npos) {
            std::string line = heard_.substr(0, newline);
            heard_.erase(0, newline + 1);
            return line;
        }
        if (last_look) {
            return fail(Errc::kRetry, "a child process does not answer");
        }
        const Duration left = end - mono_now();
        last_look = left <= Duration{};
        if (!is_readable(output_, left)) {
            continue;
        }
        std::array<char, 4096> buffer{};
        const ssize_t got = ::read(output_.get(), buffer.data(), buffer.size());
        if (got <= 0) {
            return fail(Errc::kNotFound, "a child process has exited");
        }
        heard_.append(buffer.data(), static_cast<std::size_t>(got));
    }
}

void Child::kill() {
    if (pid_ <= 0) {
        return;
    }
    ::kill(pid_, SIGKILL);
    while (::waitpid(pid_, nullptr, 0) < 0) {
        CHECK(errno == EINTR);
    }
    pid_ = -1;
}

MonoTime mono_now() {
    timespec now{};
    CHECK(::clock_gettime(CLOCK_MONOTONIC, &now) == 0);
    return MonoTime(std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec));
}

}  // namespace distkv::os
