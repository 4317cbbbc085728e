#include <unistd.h>

#include <filesystem>

#include "cli/server/private_file.h"
#include "cli/server/secrets.h"
#include "cli/server/verbs.h"
#include "directory/check.h"
#include "os/tls/certificates.h"

namespace distkv::cli {

namespace {

constexpr std::string_view kAuthority = "ca";

struct CertificateFiles {
    std::string certificate;
    std::string key;
};
CertificateFiles files_of(const Cert& options, std::string_view name) {
    const std::string base = (std::filesystem::path(options.out) / name).string();
    return {.certificate = base + ".pem", .key = base + ".key"};
}

// Writes both files or neither.
Result<void> write_new(const CertificateFiles& files, const os::Credentials& made) {
    TRY(write_private(files.key, made.key));
    const auto written = write_private(files.certificate, made.certificate);
    if (!written) {
        ::unlink(files.key.c_str());
    }
    return written;
}

Result<CertificateFiles> certify(const Cert& options, bool is_for_user) {
    if (!directory::is_name(options.name) || options.name.front() == '.' ||
        options.name == kAuthority) {
        return fail(Errc::kInvalid, "a certificate cannot be called '" + options.name +
                                        "'; use a name like " + (is_for_user ? "alice" : "node-1") +
                                        " (up to 64 of a-z 0-9 _ - .)");
    }
    const CertificateFiles authority = files_of(options, kAuthority);
    const auto signer = read_authority(authority.certificate, authority.key);
    if (!signer) {
        return fail(Errc::kInvalid, signer.error().detail + "; `distkv cert create --out " +
                                        options.out + "` creates an authority");
    }
    const auto made = os::make_certificate(*signer, {.name = options.name,
                                                     .days = static_cast<unsigned>(options.days),
                                                     .hosts = options.hosts,
                                                     .is_for_user = is_for_user});
    if (!made) {
        return fail(Errc::kInvalid,
                    authority.certificate + ", " + authority.key + ": " + made.error().detail);
    }
    CertificateFiles files = files_of(options, options.name);
    TRY(write_new(files, *made));
    return files;
}

}  // namespace

Result<Exit> run_cert_create(const Cert& options, const Output& output) {
    TRY(make_private_folder(options.out));
    const CertificateFiles files = files_of(options, kAuthority);
    TRY(write_new(files, os::make_authority({.name = "DistKV nodes",
                                             .days = static_cast<unsigned>(options.days)})));
    output.out << files.certificate << "   for every node: it verifies other nodes with this\n"
               << files.key << "   signs certificates: keep it off the nodes\n\n"
               << "Next, for each node: distkv cert node --out " << options.out
               << " --name node-1\n";
    return Exit::kFine;
}

Result<Exit> run_cert_node(const Cert& options, const Output& output) {
    const CertificateFiles files = TRY(certify(options, false));
    output.out << "In the settings of that node, with these files beside it:\n\n"
               << "[tls]\nca = \"" << files_of(options, kAuthority).certificate
               << "\"\ncertificate = \"" << files.certificate << "\"\nkey = \"" << files.key
               << "\"\n";
    return Exit::kFine;
}

Result<Exit> run_cert_client(const Cert& options, const Output& output) {
    const CertificateFiles files = TRY(certify(options, true));
    output.out << "A client with these files is the user " << options.name
               << ", at nodes that set client_tls.verify:\n\n  redis-cli --tls --cacert "
               << files_of(options, kAuthority).certificate << " --cert " << files.certificate
               << " --key " << files.key << "\n";
    return Exit::kFine;
}

}  // namespace distkv::cli
