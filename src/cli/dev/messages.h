// What `distkv dev` tells people and scripts: a welcome and a file once it serves, and then a line
// for each change.
#pragma once

#include "cli/dev/faults.h"
#include "cli/dev/plan.h"
#include "cli/output.h"
#include "os/node.h"
#include "time/instant.h"

namespace distkv::cli {

// Prints where the nodes are, how far apart, and commands to begin with.
void welcome(const DevPlan& plan, const std::string& data, Duration took, bool is_new,
             const Output& output);

// {"http":"127.0.0.1:8009","nodes":[{"region":"us-east","resp":"127.0.0.1:7001",
//  "http":"127.0.0.1:8010"},...]}. The file exists, complete, for as long as this process serves.
class ReadyFile {
public:
    // Removes an older file. With an empty path there is no file.
    explicit ReadyFile(std::string path) : path_(std::move(path)) { remove(); }
    ~ReadyFile() { remove(); }
    ReadyFile(const ReadyFile&) = delete;
    ReadyFile& operator=(const ReadyFile&) = delete;

    [[nodiscard]] Result<void> write(const DevPlan& plan) const;

private:
    void remove() const;

    std::string path_;
};

// Prints a line for each change, until the process is asked to stop: faults, regions that fall
// silent and return, failovers, and a new home or protection of a keyspace.

Result<void> tell_news(const DevPlan& plan, const DevFaults& faults, os::StopGroup& together,
                       const Output& output);

}  // namespace distkv::cli
