// The blocking calls behind Disk and File, as plain functions. They run on the file threads.
#pragma once

#include <atomic>

#include "os/fd.h"
#include "world/disk.h"

namespace distkv::os {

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

}  // namespace distkv::os
