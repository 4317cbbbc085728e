// A child process. We read lines from its standard output. It has no input, and shares our standard
// error.
#pragma once

#include <sys/types.h>

#include "os/fd.h"
#include "time/instant.h"

namespace distkv::os {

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
