#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "backup/object_store.h"
#include "os/fd.h"

namespace distkv::backup {

namespace {

std::unexpected<Error> cannot(std::string_view what, const std::string& path, int error = errno) {
    return fail(Errc::kUnknown, "cannot {} {}: {}", what, path,
                std::generic_category().message(error));
}

Result<void> sync_folder(const std::string& path) {
    const os::Fd folder(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return folder && ::fsync(folder.get()) == 0 ? Result<void>() : cannot("sync", path);
}

class DirectoryStore final : public ObjectStore {
public:
    explicit DirectoryStore(std::string path) : root_(std::move(path) + "/") {}

    Result<void> put(const std::string& path, Bytes bytes) override {
        const std::string whole = root_ + path;
        for (std::size_t slash = root_.size() - 1; slash != std::string::npos;
             slash = whole.find('/', slash + 1)) {
            const std::string folder = whole.substr(0, slash);
            if (::mkdir(folder.c_str(), S_IRWXU) == 0) {
                TRY(sync_folder(folder + "/.."));
            } else if (errno != EEXIST) {
                return cannot("make the directory", folder);
            }
        }
        // The temporary name is unique, because another writer of the same file may have been
        // killed, or may still be at work.
        std::string part = whole + ".XXXXXX.part";
        const os::Fd file(::mkostemps(part.data(), sizeof ".part" - 1, O_CLOEXEC));
        for (ByteView left = bytes; !left.empty();) {
            const ssize_t written = file ? ::write(file.get(), left.data(), left.size()) : -1;
            if (written < 0) {
                return cannot("write", part);
            }
            left.remove_prefix(written);
        }
        if (::fsync(file.get()) != 0 || ::rename(part.c_str(), whole.c_str()) != 0) {
            return cannot("write", whole);
        }
        return sync_folder(whole.substr(0, whole.rfind('/')));
    }

    Result<Bytes> get(const std::string& path) override {
        const std::string whole = root_ + path;
        const os::Fd file(::open(whole.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
        struct stat about{};
        if (!file || ::fstat(file.get(), &about) != 0) {
            return cannot("read", whole);
        }
        if (std::cmp_greater(about.st_size, kFileBytesMax)) {
            return cannot("read", whole, EFBIG);
        }
        Bytes bytes(about.st_size, '\0');
        for (std::size_t at = 0; at < bytes.size();) {
            const ssize_t got = ::read(file.get(), bytes.data() + at, bytes.size() - at);
            if (got <= 0) {
                return cannot("read", whole, got < 0 ? errno : EIO);
            }
            at += got;
        }
        return bytes;
    }

    Result<void> remove(const std::string& path) override {
        const std::string whole = root_ + path;
        return ::unlink(whole.c_str()) == 0 || errno == ENOENT ? Result<void>()
                                                               : cannot("remove", whole);
    }

    Result<std::vector<std::string>> list(const std::string& folder) override {
        std::vector<std::string> names;
        std::error_code error;
        for (std::filesystem::directory_iterator entry(root_ + folder, error), end;
             !error && entry != end; entry.increment(error)) {
            std::error_code gone;
            names.push_back(entry->path().filename().string() +
                            (entry->is_directory(gone) ? "/" : ""));
        }
        if (error && error != std::errc::no_such_file_or_directory) {
            return cannot("list", root_ + folder, error.value());
        }
        std::ranges::sort(names);
        return names;
    }

private:
    std::string root_;
};

}  // namespace

std::unique_ptr<ObjectStore> directory_store(std::string path) {
    return std::make_unique<DirectoryStore>(std::move(path));
}

}  // namespace distkv::backup
