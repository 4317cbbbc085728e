// Files of this machine. Every call runs on a file thread and its answer comes back to the reactor;
// syncs have a thread of their own, so that reads do not queue up behind a slow one.
#pragma once

#include <atomic>

#include "os/fd.h"
#include "os/mailbox.h"
#include "os/worker.h"
#include "world/disk.h"

namespace distkv::os {

// The blocking calls behind Disk and File, as plain functions. They run on the file threads.

// An open file, shared by the operations in flight. The descriptor lives until the last one has
// ended, so that none of them uses a number that now means another file.
struct OpenFile {
    OpenFile(Fd descriptor, std::string name, std::uint64_t bytes)
        : fd(std::move(descriptor)), path(std::move(name)), size(bytes) {}

    Fd fd;
    std::string path;
    std::atomic<std::uint64_t> size;

    // A write or a sync failed. The kernel reports that once and then forgets it, together with the
    // dirty pages, so nothing that a later sync says can be believed.
    std::atomic<bool> broken = false;

    // A write_synced_bytes() failed; the writes queued behind it must not take place.
    std::atomic<bool> refusing = false;
};

using SharedFile = std::shared_ptr<OpenFile>;

// The directory that holds all files of the node. One process at a time may have it open.
class DataDirectory {
public:
    // Creates the directory if need be. Fails with kRetry if another process holds it.
    static Result<DataDirectory> open(const std::string& path);

    [[nodiscard]] int fd() const { return fd_.get(); }

private:
    explicit DataDirectory(Fd fd) : fd_(std::move(fd)) {}

    Fd fd_;
};

Result<SharedFile> open_file(int directory, const std::string& path, world::OpenMode mode);

// Writes at the end of the file as it is when the call runs.
Result<void> append_bytes(OpenFile& file, ByteView data);
Result<void> write_bytes(OpenFile& file, std::uint64_t offset, ByteView data);
Result<Bytes> read_bytes(const OpenFile& file, std::uint64_t offset, std::size_t size);
Result<void> truncate_file(OpenFile& file, std::uint64_t size);
Result<void> sync_file(OpenFile& file);

// Writes, then syncs. After a failure it only returns kRetry, until truncate_file() succeeds.
Result<void> write_synced_bytes(OpenFile& file, std::uint64_t offset, ByteView data,
                                std::size_t zeros);

Result<void> remove_file(int directory, const std::string& path);
Result<void> rename_file(int directory, const std::string& from, const std::string& to);
Result<void> sync_folder(int directory, const std::string& path);
Result<std::uint64_t> room_at(int directory);  // Bytes free for non-root users.
Result<std::vector<std::string>> list_folder(int directory, const std::string& path);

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
