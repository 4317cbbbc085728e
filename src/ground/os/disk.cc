#include "os/disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <cerrno>
#include <filesystem>

namespace distkv::os {
namespace {

constexpr mode_t kFileMode = 0600;
constexpr mode_t kFolderMode = 0700;

// `otherwise` is the code for an errno that has no specific one.
std::unexpected<Error> failed(std::string_view what, const std::string& path, int error,
                              Errc otherwise) {
    Errc code = otherwise;
    if (error == ENOSPC || error == EDQUOT) {
        code = Errc::kFull;
    } else if (error == ENOENT || error == ENOTDIR) {
        code = Errc::kNotFound;
    } else if (error == EMFILE || error == ENFILE) {
        code = Errc::kRetry;
    }
    return fail(code, errno_text("cannot " + std::string(what) + " " + path, error));
}

// The kernel caches a file in pieces as large as the write that made them, and a sync goes through
// each changed piece whole. Small records will replace these zeros, each with its own sync. So the
// zeros are written page by page, which makes those syncs up to a third faster.
constexpr std::array<char, 4096> kZeros{};

Result<void> write_zeros(OpenFile& file, std::uint64_t offset, std::size_t count) {
    while (count > 0) {
        const std::size_t piece = std::min(count, kZeros.size() - (offset % kZeros.size()));
        TRY(write_bytes(file, offset, {kZeros.data(), piece}));
        offset += piece;
        count -= piece;
    }
    return {};
}

const char* or_dot(const std::string& path) {
    return path.empty() ? "." : path.c_str();
}

Result<void> make_folders_for(int directory, const std::string& path) {
    for (auto slash = path.find('/'); slash != std::string::npos;
         slash = path.find('/', slash + 1)) {
        const std::string folder = path.substr(0, slash);
        if (::mkdirat(directory, folder.c_str(), kFolderMode) == 0) {
            // Sync the parent, or a power cut could lose the folder with all its synced files.
            const auto parent = folder.rfind('/');
            TRY(sync_folder(
                directory, parent == std::string::npos ? std::string() : folder.substr(0, parent)));
        } else if (errno != EEXIST) {
            return failed("make folder", folder, errno, Errc::kInvalid);
        }
    }
    return {};
}

// After any error but lack of space, the contents of the disk are unknown.
std::unexpected<Error> write_failed(OpenFile& file, std::string_view what, int error) {
    const bool full = error == ENOSPC || error == EDQUOT || error == EFBIG;
    if (!full) {
        file.broken = true;
    }
    return fail(full ? Errc::kFull : Errc::kUnknown,
                errno_text("cannot " + std::string(what) + " " + file.path, error));
}

}  // namespace

Result<DataDirectory> DataDirectory::open(const std::string& path) {
    if (::mkdir(path.c_str(), kFolderMode) == 0) {
        TRY(sync_folder(AT_FDCWD, (std::filesystem::path(path) / "..").string()));
    } else if (errno != EEXIST) {
        return failed("make the data directory", path, errno, Errc::kInvalid);
    }
    Fd fd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!fd) {
        return failed("open the data directory", path, errno, Errc::kInvalid);
    }
    if (::flock(fd.get(), LOCK_EX | LOCK_NB) != 0) {
        return fail(Errc::kRetry, "the data directory " + path + " is in use by a process");
    }
    return DataDirectory(std::move(fd));
}

Result<SharedFile> open_file(int directory, const std::string& path, world::OpenMode mode) {
    int flags = O_RDWR | O_CLOEXEC | O_NOFOLLOW;
    if (mode != world::OpenMode::kExisting) {
        flags |= O_CREAT;
    }
    if (mode == world::OpenMode::kExclusive) {
        flags |= O_EXCL;
    }
    Fd fd(::openat(directory, path.c_str(), flags, kFileMode));
    if (!fd && errno == ENOENT && mode != world::OpenMode::kExisting) {
        TRY(make_folders_for(directory, path));
        fd = Fd(::openat(directory, path.c_str(), flags, kFileMode));
    }
    if (!fd) {
        return failed("open", path, errno, Errc::kInvalid);
    }
    struct stat about{};
    if (::fstat(fd.get(), &about) != 0) {
        return failed("look at", path, errno, Errc::kInvalid);
    }
    if (!S_ISREG(about.st_mode)) {
        return fail(Errc::kInvalid, path + " is not a regular file");
    }
    return std::make_shared<OpenFile>(std::move(fd), path,
                                      static_cast<std::uint64_t>(about.st_size));
}

Result<void> append_bytes(OpenFile& file, ByteView data) {
    return write_bytes(file, file.size, data);
}

Result<void> write_bytes(OpenFile& file, std::uint64_t offset, ByteView data) {
    while (!data.empty()) {
        const ssize_t put =
            ::pwrite(file.fd.get(), data.data(), data.size(), static_cast<off_t>(offset));
        if (put < 0 && errno == EINTR) {
            continue;
        }
        if (put <= 0) {
            return write_failed(file, "write", put < 0 ? errno : EIO);
        }
        offset += static_cast<std::uint64_t>(put);
        data.remove_prefix(static_cast<std::size_t>(put));
        // The bytes of a failed write count too: the caller must see them to cut them.
        file.size = std::max(file.size.load(), offset);
    }
    return {};
}

Result<Bytes> read_bytes(const OpenFile& file, std::uint64_t offset, std::size_t size) {
    Bytes data;
    int error = 0;
    // Ignore the size that the callback gets: libstdc++ 12 passes the new capacity.
    data.resize_and_overwrite(size, [&](char* into, std::size_t) {
        std::size_t got = 0;
        while (got < size) {
            const ssize_t more =
                ::pread(file.fd.get(), into + got, size - got, static_cast<off_t>(offset + got));
            if (more < 0 && errno == EINTR) {
                continue;
            }
            if (more <= 0) {
                error = more < 0 ? errno : 0;
                break;
            }
            got += static_cast<std::size_t>(more);
        }
        return got;
    });
    if (error != 0) {
        return fail(Errc::kCorrupt,
                    errno_text(fmt::format("cannot read {} at {}", file.path, offset), error));
    }
    return data;
}

Result<void> truncate_file(OpenFile& file, std::uint64_t size) {
    while (::ftruncate(file.fd.get(), static_cast<off_t>(size)) != 0) {
        if (errno != EINTR) {
            return write_failed(file, "truncate", errno);
        }
    }
    file.size = size;
    file.refusing = false;
    return {};
}

Result<void> sync_file(OpenFile& file) {
    if (!file.broken && ::fdatasync(file.fd.get()) != 0) {
        const int error = errno;
        file.broken = true;
        return fail(Errc::kUnknown, errno_text("cannot sync " + file.path, error));
    }
    if (file.broken) {
        return fail(Errc::kUnknown,
                    "cannot sync " + file.path + ": an earlier write or sync of it failed");
    }
    return {};
}

Result<void> write_synced_bytes(OpenFile& file, std::uint64_t offset, ByteView data,
                                std::size_t zeros) {
    if (file.refusing) {
        return fail(Errc::kRetry,
                    "not written to " + file.path + ": a write that was to come before it failed");
    }
    file.refusing = true;
    TRY(write_bytes(file, offset, data));
    TRY(write_zeros(file, offset + data.size(), zeros));
    TRY(sync_file(file));
    file.refusing = false;
    return {};
}

Result<void> remove_file(int directory, const std::string& path) {
    if (::unlinkat(directory, path.c_str(), 0) != 0) {
        return failed("remove", path, errno, errno == EISDIR ? Errc::kInvalid : Errc::kUnknown);
    }
    return {};
}

Result<void> rename_file(int directory, const std::string& from, const std::string& to) {
    if (::renameat(directory, from.c_str(), directory, to.c_str()) != 0) {
        return failed("rename", from, errno, errno == EISDIR ? Errc::kInvalid : Errc::kUnknown);
    }
    return {};
}

Result<void> sync_folder(int directory, const std::string& path) {
    const Fd fd(::openat(directory, or_dot(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!fd) {
        return failed("open folder", path, errno, Errc::kInvalid);
    }
    if (::fsync(fd.get()) != 0) {
        return fail(Errc::kUnknown, errno_text("cannot sync folder " + path, errno));
    }
    return {};
}

Result<std::uint64_t> room_at(int directory) {
    struct statvfs about{};
    if (::fstatvfs(directory, &about) != 0) {
        return failed("measure", ".", errno, Errc::kUnknown);
    }
    return std::uint64_t{about.f_bavail} * about.f_frsize;
}

Result<std::vector<std::string>> list_folder(int directory, const std::string& path) {
    struct Close {
        void operator()(DIR* folder) const { ::closedir(folder); }
    };
    const int fd = ::openat(directory, or_dot(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const std::unique_ptr<DIR, Close> folder(fd < 0 ? nullptr : ::fdopendir(fd));
    if (!folder) {
        return failed("list", path, errno, Errc::kInvalid);
    }
    std::vector<std::string> names;
    errno = 0;
    while (const dirent* entry = ::readdir(folder.get())) {
        std::string name = entry->d_name;
        if (name == "." || name == "..") {
            continue;
        }
        struct stat about{};
        if (::fstatat(fd, name.c_str(), &about, AT_SYMLINK_NOFOLLOW) == 0) {
            names.push_back(S_ISDIR(about.st_mode) ? name + "/" : name);
        }
        errno = 0;
    }
    if (errno != 0) {
        return failed("list", path, errno, Errc::kCorrupt);
    }
    std::ranges::sort(names);
    return names;
}

namespace {

Result<void> check_chunk(std::size_t size) {
    if (size > base::limits::kFileChunkBytesMax) {
        return fail(Errc::kInvalid, "{} bytes at once; at most {} are allowed", size,
                    base::limits::kFileChunkBytesMax);
    }
    return {};
}

class OsFile final : public world::File {
public:
    OsFile(World& world, Mailbox& home, FileThreads& threads, SharedFile file)
        : world_(world), home_(home), threads_(threads), file_(std::move(file)) {}

    // close() may block too, so it runs on the io thread, behind any cancelled operations.
    ~OsFile() override {
        threads_.io.push([file = std::move(file_)] {});
    }

    Task<Result<void>> append(Bytes data) override {
        CO_TRY(check_chunk(data.size()));
        const Change change(*this);
        co_return co_await on_io(
            [file = file_, data = std::move(data)] { return append_bytes(*file, data); });
    }

    Task<Result<void>> write(std::uint64_t offset, Bytes data) override {
        CO_TRY(check_chunk(data.size()));
        const Change change(*this);
        co_return co_await on_io([file = file_, offset, data = std::move(data)] {
            return write_bytes(*file, offset, data);
        });
    }

    Task<Result<Bytes>> read(std::uint64_t offset, std::size_t size) override {
        CO_TRY(check_chunk(size));
        co_return co_await on_io([file = file_, offset, size] {
            // Allocate no more than the file holds.
            const std::uint64_t end = file->size;
            const std::uint64_t left = offset < end ? end - offset : 0;
            return read_bytes(*file, offset, std::min<std::uint64_t>(size, left));
        });
    }

    // One hop to another thread, not two. Consecutive calls need no hop between them, because the
    // thread runs them in order.
    Task<Result<void>> write_synced(std::uint64_t offset, Bytes data, std::size_t zeros) override {
        CO_TRY(check_chunk(data.size()));
        const SyncedWrite write(*this);
        co_return co_await off_reactor(world_, home_, threads_.sync,
                                       [file = file_, offset, data = std::move(data), zeros] {
                                           return write_synced_bytes(*file, offset, data, zeros);
                                       });
    }

    Task<Result<void>> sync() override {
        return off_reactor(world_, home_, threads_.sync,
                           [file = file_] { return sync_file(*file); });
    }

    Task<Result<void>> truncate(std::uint64_t size) override {
        const Change change(*this);
        co_return co_await on_io([file = file_, size] { return truncate_file(*file, size); });
    }

    [[nodiscard]] std::uint64_t size() const override { return file_->size; }

private:
    // Checks that at most one operation changes the file at a time.
    class Change {
    public:
        explicit Change(OsFile& file) : file_(file) {
            CHECK(!file_.changing_ && file_.synced_writes_ == 0, file_.file_->path);
            file_.changing_ = true;
        }
        ~Change() { file_.changing_ = false; }
        Change(const Change&) = delete;
        Change& operator=(const Change&) = delete;

    private:
        OsFile& file_;
    };

    // The exception: several synced writes may overlap with each other.
    class SyncedWrite {
    public:
        explicit SyncedWrite(OsFile& file) : file_(file) {
            CHECK(!file_.changing_, file_.file_->path);
            ++file_.synced_writes_;
        }
        ~SyncedWrite() { --file_.synced_writes_; }
        SyncedWrite(const SyncedWrite&) = delete;
        SyncedWrite& operator=(const SyncedWrite&) = delete;

    private:
        OsFile& file_;
    };

    template <class Work>
    Task<std::invoke_result_t<Work>> on_io(Work work) {
        return off_reactor(world_, home_, threads_.io, std::move(work));
    }

    World& world_;
    Mailbox& home_;
    FileThreads& threads_;
    SharedFile file_;
    bool changing_ = false;
    std::size_t synced_writes_ = 0;
};

}  // namespace

Result<int> Disk::directory_for(const std::string& path) const {
    if (directory_ == nullptr) {
        return fail(Errc::kInvalid, "this node has no data directory");
    }
    if (!path.empty()) {
        TRY(world::check_path(path));
    }
    return directory_->fd();
}

Task<Result<std::unique_ptr<world::File>>> Disk::open(std::string path, world::OpenMode mode) {
    const int directory = CO_TRY(directory_for(path));
    auto file = CO_TRY(co_await off_reactor(world_, home_, threads_.io, [directory, path, mode] {
        return open_file(directory, path, mode);
    }));
    co_return std::make_unique<OsFile>(world_, home_, threads_, std::move(file));
}

Task<Result<void>> Disk::remove(std::string path) {
    const int directory = CO_TRY(directory_for(path));
    co_return co_await off_reactor(world_, home_, threads_.io,
                                   [directory, path] { return remove_file(directory, path); });
}

Task<Result<void>> Disk::rename(std::string from, std::string to) {
    const int directory = CO_TRY(directory_for(from));
    CO_TRY(world::check_path(to));
    co_return co_await off_reactor(world_, home_, threads_.io, [directory, from, to] {
        return rename_file(directory, from, to);
    });
}

Task<Result<void>> Disk::sync_directory(std::string path) {
    const int directory = CO_TRY(directory_for(path));
    co_return co_await off_reactor(world_, home_, threads_.sync,
                                   [directory, path] { return sync_folder(directory, path); });
}

Task<Result<std::uint64_t>> Disk::room() {
    const int directory = CO_TRY(directory_for(""));
    co_return co_await off_reactor(world_, home_, threads_.io,
                                   [directory] { return room_at(directory); });
}

Task<Result<std::vector<std::string>>> Disk::list(std::string path) {
    const int directory = CO_TRY(directory_for(path));
    co_return co_await off_reactor(world_, home_, threads_.io,
                                   [directory, path] { return list_folder(directory, path); });
}

}  // namespace distkv::os
