// What `distkv dev` prints: a welcome once it serves, and then a line for each change.
#pragma once

#include "cli/dev/faults.h"
#include "cli/dev/plan.h"
#include "cli/output.h"
#include "os/node.h"
#include "time/instant.h"

namespace distkv::cli {

// What `distkv dev` says once it serves: to people, and to scripts.

// Prints where the nodes are, how far apart, and commands to begin with.
void welcome(const DevPlan& plan, const std::string& data, Duration took, bool is_new,
             const Output& output);

// {"http":"127.0.0.1:8009","nodes":[{"region":"us-east","resp":"127.0.0.1:7001",
//  "http":"127.0.0.1:8010"},...]}. The file exists, complete, for as long as this process serves.
class ReadyFile {
public:
    explicit ReadyFile(std::string path);  // Empty: none. Removes an older file.
    ~ReadyFile();
    ReadyFile(const ReadyFile&) = delete;
    ReadyFile& operator=(const ReadyFile&) = delete;

    [[nodiscard]] Result<void> write(const DevPlan& plan) const;

private:
    void remove() const;

    std::string path_;
};

// What `distkv dev` prints while it runs: faults, regions that fall silent and return, failovers,
// and changes of the home or the protection of a keyspace.

// Prints a line for each change, until the process is asked to stop.
Result<void> tell_news(const DevPlan& plan, const DevFaults& faults, os::StopGroup& together,
                       const Output& output);

}  // namespace distkv::cli
