#include "cli/server/private_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "os/fd.h"

namespace distkv::cli {

Result<void> make_private_folder(const std::filesystem::path& folder) {
    std::error_code error;
    if (std::filesystem::create_directories(folder, error)) {
        std::filesystem::permissions(folder, std::filesystem::perms::owner_all, error);
    }
    return error ? base::fail(Errc::kInvalid,
                              "cannot make the folder " + folder.string() + ": " + error.message())
                 : Result<void>();
}

Result<void> write_private(const std::filesystem::path& file, const std::string& text) {
    const os::Fd fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (fd && ::write(fd.get(), text.data(), text.size()) == std::ssize(text) &&
        ::fsync(fd.get()) == 0) {
        return {};
    }
    const int error = errno;
    if (fd) {
        ::unlink(file.c_str());
    }
    return base::fail(
        Errc::kInvalid,
        error == EEXIST
            ? file.string() + " exists already, and is not replaced; use another name or folder"
            : "cannot write " + file.string() + ": " + std::strerror(error));
}

Result<void> replace_private(const std::filesystem::path& file, const std::string& text) {
    const std::string next = file.string() + ".new";
    ::unlink(next.c_str());
    TRY(write_private(next, text));
    const os::Fd folder(::open(file.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!folder || ::rename(next.c_str(), file.c_str()) != 0 || ::fsync(folder.get()) != 0) {
        return base::fail(Errc::kInvalid,
                          "cannot write " + file.string() + ": " + std::strerror(errno));
    }
    return {};
}

}  // namespace distkv::cli
