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
    return error ? fail(Errc::kInvalid,
                        "cannot make the folder " + folder.string() + ": " + error.message())
                 : Result<void>();
}

Result<void> close_to_others(const std::filesystem::path& folder) {
    namespace fs = std::filesystem;
    constexpr fs::perms kOfOthers = fs::perms::group_all | fs::perms::others_all;
    Result<void> outcome;
    const auto close_one = [&outcome](const fs::path& path, const fs::file_status& status) {
        std::error_code error;
        if (!fs::is_symlink(status) && (status.permissions() & kOfOthers) != fs::perms::none) {
            fs::permissions(path, kOfOthers, fs::perm_options::remove, error);
        }
        // The node may have removed the file meanwhile.
        if (error && error != std::errc::no_such_file_or_directory && outcome) {
            outcome = fail(Errc::kInvalid, "other users keep their rights to " + path.string() +
                                               ": " + error.message());
        }
    };
    std::error_code ignored;
    close_one(folder, fs::status(folder, ignored));
    for (fs::recursive_directory_iterator at(folder, fs::directory_options::skip_permission_denied,
                                             ignored);
         at != fs::recursive_directory_iterator(); at.increment(ignored)) {
        close_one(at->path(), at->symlink_status(ignored));
    }
    return outcome;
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
    if (error == EEXIST) {
        return fail(Errc::kInvalid,
                    "{} exists already, and is not replaced; use another name or folder",
                    file.string());
    }
    return fail(Errc::kInvalid, "cannot write {}: {}", file.string(), std::strerror(error));
}

Result<void> replace_private(const std::filesystem::path& file, const std::string& text) {
    const std::string next = file.string() + ".new";
    ::unlink(next.c_str());
    TRY(write_private(next, text));
    const os::Fd folder(::open(file.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!folder || ::rename(next.c_str(), file.c_str()) != 0 || ::fsync(folder.get()) != 0) {
        return fail(Errc::kInvalid, "cannot write " + file.string() + ": " + std::strerror(errno));
    }
    return {};
}

}  // namespace distkv::cli
