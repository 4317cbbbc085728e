// Runs another program and returns what it wrote to its standard output.
#pragma once

#include <sys/types.h>

#include "os/fd.h"
#include "time/instant.h"

namespace distkv::os {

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

}  // namespace distkv::os
