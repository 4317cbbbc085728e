#include "rocks_engine/table_files.h"

#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace distkv::rocks_engine {

using rocksdb::IOStatus;

namespace {

// A block of each level fits. Large values and the indexes of large files are left to a thread.
constexpr std::size_t kHurriedBytesMax = std::size_t{128} << 10;

IOStatus last_error_of(const std::string& name) {
    const int code = errno;
    const std::string why = std::generic_category().message(code);
    return code == ENOENT ? IOStatus::PathNotFound(name, why) : IOStatus::IOError(name, why);
}

}  // namespace

class TableFiles::File final : public rocksdb::FSRandomAccessFile {
public:
    File(TableFiles& files, std::string name, int fd)
        : files_(files), name_(std::move(name)), fd_(fd) {}
    ~File() override { ::close(fd_); }
    File(const File&) = delete;
    File& operator=(const File&) = delete;

    IOStatus Read(std::uint64_t offset, std::size_t bytes, const rocksdb::IOOptions& /*options*/,
                  rocksdb::Slice* result, char* scratch,
                  rocksdb::IODebugContext* /*context*/) const override {
        *result = {scratch, 0};
        const bool may_wait = files_.may_wait();
        if (!may_wait) {
            if (bytes > files_.bytes_left_) {
                return IOStatus::IOError();
            }
            files_.bytes_left_ -= bytes;
        }
        while (result->size() < bytes) {
            const std::size_t done = result->size();
            const iovec rest{scratch + done, bytes - done};
            const ssize_t got = ::preadv2(fd_, &rest, 1, static_cast<off_t>(offset + done),
                                          may_wait ? 0 : RWF_NOWAIT);
            if (got > 0) {
                *result = {scratch, done + static_cast<std::size_t>(got)};
            } else if (got == 0) {
                break;
            } else if (errno != EINTR) {
                return last_error_of(name_);
            }
        }
        return IOStatus::OK();
    }

    // These two are only advice, so their errors do not matter.
    IOStatus Prefetch(std::uint64_t offset, std::size_t bytes,
                      const rocksdb::IOOptions& /*options*/,
                      rocksdb::IODebugContext* /*context*/) override {
        if (files_.may_wait()) {
            static_cast<void>(::readahead(fd_, static_cast<off_t>(offset), bytes));
        }
        return IOStatus::OK();
    }
    void Hint(AccessPattern pattern) override {
        static_cast<void>(
            ::posix_fadvise(fd_, 0, 0, pattern == kRandom ? POSIX_FADV_RANDOM : POSIX_FADV_NORMAL));
    }

private:
    TableFiles& files_;
    std::string name_;
    int fd_;
};

// A thread only asks whether it is the hurried one itself, so no order among threads is needed.
TableFiles::WithoutWaiting::WithoutWaiting(TableFiles& files) : files_(files) {
    files_.hurried_.store(std::this_thread::get_id(), std::memory_order_relaxed);
    files_.bytes_left_ = kHurriedBytesMax;
}

TableFiles::WithoutWaiting::~WithoutWaiting() {
    files_.hurried_.store({}, std::memory_order_relaxed);
}

bool TableFiles::may_wait() const {
    return hurried_.load(std::memory_order_relaxed) != std::this_thread::get_id();
}

IOStatus TableFiles::NewRandomAccessFile(const std::string& name,
                                         const rocksdb::FileOptions& /*options*/,
                                         std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                         rocksdb::IODebugContext* /*context*/) {
    const int fd = ::open(name.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return last_error_of(name);
    }
    *result = std::make_unique<File>(*this, name, fd);
    return IOStatus::OK();
}

}  // namespace distkv::rocks_engine
