// The file system under RocksDB; internal to this module. It lets the reactor read the blocks that
// the kernel has in its page cache. Handing such a read to a thread costs more than the read.
#pragma once

#include <atomic>
#include <thread>

#include <rocksdb/file_system.h>

#include "base/prelude.h"

namespace distkv::rocks_engine {

class TableFiles final : public rocksdb::FileSystemWrapper {
public:
    explicit TableFiles(const std::shared_ptr<rocksdb::FileSystem>& target)
        : FileSystemWrapper(target) {}

    // While one exists, a read by its thread fails if it would wait for the disk, or if the thread
    // has read too much already. Only one exists at a time.
    class WithoutWaiting {
    public:
        explicit WithoutWaiting(TableFiles& files);
        ~WithoutWaiting();
        WithoutWaiting(const WithoutWaiting&) = delete;
        WithoutWaiting& operator=(const WithoutWaiting&) = delete;

    private:
        TableFiles& files_;
    };

    [[nodiscard]] const char* Name() const override { return "TableFiles"; }
    rocksdb::IOStatus NewRandomAccessFile(const std::string& name,
                                          const rocksdb::FileOptions& options,
                                          std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                          rocksdb::IODebugContext* context) override;

private:
    class File;

    [[nodiscard]] bool may_wait() const;

    std::atomic<std::thread::id> hurried_;
    std::size_t bytes_left_ = 0;  // Only that thread touches it.
};

}  // namespace distkv::rocks_engine
