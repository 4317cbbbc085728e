#include "os/child.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <csignal>
#include <ctime>

namespace distkv::os {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kComplaintBytesMax = 200;

// Returns true if the output ended before the time limit.
bool read_all(const Fd& from, const Program& program, std::string& output) {
    const Clock::time_point end = Clock::now() + program.limit;
    std::array<char, 4096> buffer;
    for (;;) {
        const auto left =
            std::chrono::duration_cast<std::chrono::milliseconds>(end - Clock::now()).count();
        pollfd ready{.fd = from.get(), .events = POLLIN, .revents = 0};
        const int found = left <= 0 ? 0 : ::poll(&ready, 1, static_cast<int>(left) + 1);
        if (found == 0) {
            return false;
        }
        const ssize_t got = found < 0 ? -1 : ::read(from.get(), buffer.data(), buffer.size());
        if (got == 0) {
            return true;
        }
        if (got < 0) {
            CHECK(errno == EINTR);
            continue;
        }
        const std::size_t room = program.output_bytes_max - output.size();
        output.append(buffer.data(), std::min(room, static_cast<std::size_t>(got)));
    }
}

}  // namespace

Result<Spawned> spawn(const std::vector<std::string>& words, ErrorStream errors) {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
        return fail(Errc::kRetry, errno_text("pipe", errno));
    }
    Spawned child{.pid = -1, .output = Fd(ends[0])};
    const Fd write_end(ends[1]);
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    CHECK(::posix_spawn_file_actions_init(&files) == 0 && ::posix_spawnattr_init(&attributes) == 0);
    CHECK(::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0) == 0);
    CHECK(::posix_spawn_file_actions_adddup2(&files, write_end.get(), STDOUT_FILENO) == 0);
    if (errors == ErrorStream::kDropped) {
        CHECK(::posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0) ==
              0);
    }
    sigset_t none;
    ::sigemptyset(&none);
    sigset_t broken_pipe = none;
    ::sigaddset(&broken_pipe, SIGPIPE);
    CHECK(::posix_spawnattr_setsigmask(&attributes, &none) == 0);
    CHECK(::posix_spawnattr_setsigdefault(&attributes, &broken_pipe) == 0);
    CHECK(::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF) ==
          0);
    std::vector<char*> arguments;
    for (const std::string& word : words) {
        arguments.push_back(const_cast<char*>(word.c_str()));
    }
    arguments.push_back(nullptr);
    const int error =
        ::posix_spawnp(&child.pid, arguments[0], &files, &attributes, arguments.data(), environ);
    ::posix_spawn_file_actions_destroy(&files);
    ::posix_spawnattr_destroy(&attributes);
    if (error != 0) {
        return fail(Errc::kNotFound, errno_text("cannot run " + words[0], error));
    }
    return child;
}

Result<std::string> run_program(const Program& program) {
    const Spawned child = TRY(spawn(program.words, ErrorStream::kDropped));
    std::string output;
    const bool ended = read_all(child.output, program, output);
    if (!ended) {
        ::kill(child.pid, SIGKILL);
    }
    int status = 0;
    while (::waitpid(child.pid, &status, 0) < 0) {
        CHECK(errno == EINTR);
    }
    if (!ended) {
        return fail(Errc::kRetry, program.words[0] + " timed out");
    }
    if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
        return fail(Errc::kNotFound,
                    program.words[0] + " failed: " +
                        output.substr(0, std::min(kComplaintBytesMax, output.find('\n'))));
    }
    return output;
}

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
