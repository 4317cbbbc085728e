// A child process. We exchange lines with it over its standard input and output. It shares our
// standard error.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "os/fd.h"
#include "time/instant.h"

namespace distkv::os {

class Child {
public:
    // `words`: the program, looked up on the path, and its arguments.
    static base::Result<Child> start(const std::vector<std::string>& words);

    Child(Child&& other) noexcept;
    Child& operator=(Child&&) = delete;

    // Kills the child if it still runs.
    ~Child();

    // Sends a line. Fails with kNotFound if the child has exited.
    base::Result<void> tell(std::string line);

    // Reads a line. Fails with kRetry on a timeout, and with kNotFound if the child has exited.
    base::Result<std::string> hear(time::Duration patience);

    // Kills the child at once, and waits until it has exited.
    void kill();

    // Closes the child's input, which asks it to exit. Kills it after `patience`.
    void end(time::Duration patience);

    [[nodiscard]] pid_t pid() const { return pid_; }

private:
    Child(pid_t pid, Fd input, Fd output)
        : pid_(pid), input_(std::move(input)), output_(std::move(output)) {}

    void reap();

    pid_t pid_ = -1;
    Fd input_;   // We write to the child's standard input.
    Fd output_;  // We read the child's standard output.
    std::string heard_;
};

// The path of the program that is running.
std::string own_path();

// Reads CLOCK_MONOTONIC. A reactor's mono_now() differs: it also counts time in suspend.
time::MonoTime mono_now();

}  // namespace distkv::os
