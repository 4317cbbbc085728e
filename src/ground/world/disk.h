// Files of one node, below its data directory. Paths are relative, with '/' between parts, no part
// "." or "..".
//
// Durability: the bytes of a file are durable once sync() has returned. A name (created, renamed,
// removed) is durable once sync_directory() of its directory has returned. A directory is durable
// once its first file has been opened. Anything else may or may not survive a power cut, in any
// combination, except that replace() is atomic and durable as a whole.
//
// Errors: kFull when there is no space (nothing was written, or a prefix of it, which the caller
// must cut); kNotFound; kCorrupt when the device cannot read; kUnknown when a write or a sync
// failed: the contents of the disk are then undefined, also for bytes written earlier and not yet
// synced, and a second sync() that succeeds proves nothing about them.
//
// A cancelled operation may still take place, whole or in part, until the file is closed.
#pragma once

#include "world/task.h"

namespace distkv::world {

// An open file. At most one operation that changes it may be under way, except that write_synced()
// may be called again while one is; reads may overlap. Closing (the destructor) waits for nothing
// and promises nothing.
class File {
public:
    File() = default;
    virtual ~File() = default;
    File(const File&) = delete;
    File& operator=(const File&) = delete;

    virtual Task<Result<void>> append(Bytes data) = 0;

    // write(), then sync(), in one step where that is cheaper: a log waits for both. Calls may be
    // queued: each begins only when the previous one is durable, and the disk need not wait for the
    // caller in between. After a failure, all calls fail with kRetry and write nothing, until a
    // truncate() has cut what the failed one left. `zeros` zero bytes follow the data.
    virtual Task<Result<void>> write_synced(std::uint64_t offset, Bytes data,
                                            std::size_t zeros) = 0;
    virtual Task<Result<void>> write(std::uint64_t offset, Bytes data) = 0;

    // Returns fewer bytes than asked for only at the end of the file.
    virtual Task<Result<Bytes>> read(std::uint64_t offset, std::size_t size) = 0;
    virtual Task<Result<void>> sync() = 0;
    virtual Task<Result<void>> truncate(std::uint64_t size) = 0;
    [[nodiscard]] virtual std::uint64_t size() const = 0;
};

enum class OpenMode : std::uint8_t {
    kExisting,  // Fails with kNotFound if the file does not exist.
    kCreate,    // Creates the file, and the directories above it, if need be.
    kExclusive  // Creates the file. Fails with kInvalid if it exists.
};

class Disk {
public:
    Disk() = default;
    virtual ~Disk() = default;
    Disk(const Disk&) = delete;
    Disk& operator=(const Disk&) = delete;

    virtual Task<Result<std::unique_ptr<File>>> open(std::string path, OpenMode mode) = 0;
    virtual Task<Result<void>> remove(std::string path) = 0;
    virtual Task<Result<void>> rename(std::string from, std::string to) = 0;
    virtual Task<Result<void>> sync_directory(std::string directory) = 0;

    // Roughly how many bytes can still be written. Other programs may use the device, too.
    virtual Task<Result<std::uint64_t>> room() = 0;

    // Names in a directory ("" is the data directory), sorted; sub-directories end in '/'.
    // kNotFound if nothing was ever created there; kNotFound or an empty list if all of it is gone.
    virtual Task<Result<std::vector<std::string>>> list(std::string directory) = 0;

    // Replaces a small file atomically: after a power cut at any moment, the file holds all of the
    // old contents or all of the new.
    Task<Result<void>> replace(std::string path, Bytes contents);

    // Reads a whole small file. Fails with kInvalid if it is larger than `bytes_max`.
    Task<Result<Bytes>> read_all(std::string path, std::size_t bytes_max);
};

// kInvalid unless `path` is relative and stays below its directory.
Result<void> check_path(std::string_view path);

}  // namespace distkv::world
