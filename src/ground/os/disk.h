// Files of this machine. Every call runs on a file thread and its answer comes back to the reactor;
// syncs have a thread of their own, so that reads do not queue up behind a slow one.
#pragma once

#include "os/file_calls.h"
#include "os/mailbox.h"
#include "os/worker.h"
#include "world/disk.h"

namespace distkv::os {

// Each reactor has its own.
struct FileThreads {
    Worker io;
    Worker sync;
    Worker other;  // For other blocking calls, such as a cold read of the store.
    Worker computing;
};

class Disk final : public world::Disk {
public:
    // `directory` may be null: a node without a disk, every path is then kInvalid.
    Disk(World& world, Mailbox& home, FileThreads& threads, const DataDirectory* directory)
        : world_(world), home_(home), threads_(threads), directory_(directory) {}

    Task<Result<std::unique_ptr<world::File>>> open(std::string path,
                                                    world::OpenMode mode) override;
    Task<Result<std::uint64_t>> room() override;
    Task<Result<void>> remove(std::string path) override;
    Task<Result<void>> rename(std::string from, std::string to) override;
    Task<Result<void>> sync_directory(std::string directory) override;
    Task<Result<std::vector<std::string>>> list(std::string directory) override;

    [[nodiscard]] FileThreads& threads() { return threads_; }

private:
    Result<int> directory_for(const std::string& path) const;

    World& world_;
    Mailbox& home_;
    FileThreads& threads_;
    const DataDirectory* directory_;
};

}  // namespace distkv::os
