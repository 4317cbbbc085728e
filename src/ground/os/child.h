// Other programs: starting them, reading what they print, and ending them.
#pragma once

#include <sys/types.h>

#include "os/fd.h"
#include "time/instant.h"

namespace distkv::os {

// Runs another program and returns what it wrote to its standard output.

enum class ErrorStream : std::uint8_t { kShared, kDropped };

struct Spawned {
    pid_t pid;
    Fd output;  // We read its standard output here.
};

// The child starts with no input, no signal blocked and the default action for SIGPIPE, whatever
// this process has set.
Result<Spawned> spawn(const std::vector<std::string>& words, ErrorStream errors);

struct Program {
    std::vector<std::string> words;  // The program, looked up on the path, and its arguments.
    Duration limit;                  // The program is killed after this time.
    std::size_t output_bytes_max;    // The rest is dropped.
};

// Blocks until the program has ended. kNotFound when there is no such program or it failed, with
// the beginning of its output; kRetry when it was killed at the limit.
Result<std::string> run_program(const Program& program);

// A child process. We read lines from its standard output. It has no input, and shares our standard
// error.

class Child {
public:
    // `words`: the program, looked up on the path, and its arguments.
    static Result<Child> start(const std::vector<std::string>& words);

    Child(Child&& other) noexcept;
    Child& operator=(Child&&) = delete;

    // Kills the child if it still runs.
    ~Child();

    // Reads a line. Fails with kRetry on a timeout, and with kNotFound if the child has exited.
    Result<std::string> hear(Duration patience);

    // Kills the child at once, and waits until it has exited.
    void kill();

    [[nodiscard]] pid_t pid() const { return pid_; }

private:
    Child(pid_t pid, Fd output) : pid_(pid), output_(std::move(output)) {}

    pid_t pid_ = -1;
    Fd output_;  // We read the child's standard output.
    std::string heard_;
};

// Reads CLOCK_MONOTONIC. A reactor's mono_now() differs: it also counts time in suspend.
MonoTime mono_now();

}  // namespace distkv::os
