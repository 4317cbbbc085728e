#include "cli/server/cert.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <ostream>

#include "cli/read_file.h"
#include "directory/words.h"
#include "os/fd.h"
#include "os/tls/certificates.h"

namespace distkv::cli {

using base::Errc;
using base::Result;

namespace {

constexpr std::string_view kAuthority = "ca";

struct Files {
    std::string certificate;
    std::string key;
};
Files files_of(const Cert& options, std::string_view name) {
    const std::string base = (std::filesystem::path(options.out) / name).string();
    return {.certificate = base + ".pem", .key = base + ".key"};
}

Result<void> write_new(const std::string& path, const std::string& text) {
    const os::Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (file && ::write(file.get(), text.data(), text.size()) == std::ssize(text) &&
        ::fsync(file.get()) == 0) {
        return {};
    }
    const int error = errno;
    if (file) {
        ::unlink(path.c_str());
    }
    return base::fail(
        Errc::kInvalid,
        error == EEXIST ? path + " exists already, and is not replaced; use another name or folder"
                        : "cannot write " + path + ": " + std::strerror(error));
}

// Writes both files or neither.
Result<void> write_new(const Files& files, const os::Credentials& made) {
    TRY(write_new(files.key, made.key));
    const auto written = write_new(files.certificate, made.certificate);
    if (!written) {
        ::unlink(files.key.c_str());
    }
    return written;
}

Result<os::Credentials> authority_in(const Files& files) {
    return os::Credentials{.certificate = TRY(read_config_file(files.certificate)),
                           .key = TRY(read_config_file(files.key))};
}

}  // namespace

Exit run_cert_create(const Cert& options, const Output& output) {
    std::error_code error;
    if (std::filesystem::create_directories(options.out, error)) {
        std::filesystem::permissions(options.out, std::filesystem::perms::owner_all, error);
    }
    if (error) {
        return complain(output, Exit::kBadUsage,
                        "cannot make the folder " + options.out + ": " + error.message());
    }
    const Files files = files_of(options, kAuthority);
    const auto written = write_new(
        files,
        os::make_authority({.name = "DistKV nodes", .days = static_cast<unsigned>(options.days)}));
    if (!written) {
        return complain(output, Exit::kBadUsage, written.error().detail);
    }
    output.out << files.certificate << "   for every node: it verifies other nodes with this\n"
               << files.key << "   signs certificates: keep it off the nodes\n\n"
               << "Next, for each node: distkv cert node --out " << options.out
               << " --name node-1\n";
    return Exit::kFine;
}

Exit run_cert_node(const Cert& options, const Output& output) {
    if (!directory::is_name(options.name) || options.name.front() == '.' ||
        options.name == kAuthority) {
        return complain(output, Exit::kBadUsage,
                        "a node cannot be called '" + options.name +
                            "'; use a name like node-1 (up to 64 of a-z 0-9 _ - .)");
    }
    const Files authority = files_of(options, kAuthority);
    const auto signer = authority_in(authority);
    if (!signer) {
        return complain(output, Exit::kBadUsage,
                        signer.error().detail + "; `distkv cert create --out " + options.out +
                            "` creates an authority");
    }
    const auto made = os::make_certificate(
        *signer, {.name = options.name, .days = static_cast<unsigned>(options.days)});
    if (!made) {
        return complain(output, Exit::kBadUsage,
                        authority.certificate + ", " + authority.key + ": " + made.error().detail);
    }
    const Files files = files_of(options, options.name);
    if (const auto written = write_new(files, *made); !written) {
        return complain(output, Exit::kBadUsage, written.error().detail);
    }
    output.out << "In the settings of that node, with these files beside it:\n\n"
               << "[tls]\nca = \"" << authority.certificate << "\"\ncertificate = \""
               << files.certificate << "\"\nkey = \"" << files.key << "\"\n";
    return Exit::kFine;
}

}  // namespace distkv::cli
