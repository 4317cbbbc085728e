#include "cli/server/secrets.h"

#include <filesystem>

#include "audit/chain.h"
#include "cli/arguments.h"
#include "cli/server/founder.h"
#include "cli/server/private_file.h"
#include "wire/crypto.h"

namespace distkv::cli {

using node::ClusterSecrets;
using node::Settings;

namespace {

std::string secret_file(const Settings& settings) {
    return settings.data + "/" + node::kSecretFile;
}

bool is_there(const std::string& file) {
    std::error_code ignored;
    return std::filesystem::exists(file, ignored);
}

// For a member that has had no TLS so far.
Result<os::Credentials> first_authority(const Settings& settings, const node::Membership& member) {
    if (!settings.tls_ca_key.empty()) {
        return read_authority(settings.tls_ca, settings.tls_ca_key);
    }
    if (member.node == kFounder && member.seats.size() <= 1) {
        return make_cluster_authority();
    }
    return fail(Errc::kInvalid,
                "this node needs TLS now, and its cluster has no authority; make one with "
                "`distkv cert create`, name it in tls.ca and tls.ca_key on all nodes, and "
                "restart them together");
}

}  // namespace

Result<os::Credentials> read_authority(const std::string& certificate, const std::string& key) {
    auto certificate_text = TRY(read_config_file(certificate));
    auto key_text = TRY(read_config_file(key));
    return os::Credentials{.certificate = std::move(certificate_text), .key = std::move(key_text)};
}

std::string secret_from_authority_key(const std::string& key) {
    const wire::Digest digest = wire::digest_of("the secret of a DistKV cluster\n" + key);
    return base::hex(Bytes(digest.begin(), digest.end()));
}

Result<void> check_tls_settings(const Settings& settings) {
    if (settings.makes_its_certificate()) {
        const os::Credentials authority =
            settings.tls_ca_key.empty() ? make_cluster_authority()
                                        : TRY(read_authority(settings.tls_ca, settings.tls_ca_key));
        static_cast<void>(TRY(os::make_certificate(authority, wish_of_node(settings, kFounder))));
    } else if (const auto tls = tls_with_peers(settings)) {
        static_cast<void>(TRY(os::TlsContext::load(*tls)));
    }
    if (!settings.client_tls_ca.empty() || !settings.client_tls_certificate.empty()) {
        static_cast<void>(TRY(os::TlsContext::load(
            {settings.client_tls_ca, settings.client_tls_certificate, settings.client_tls_key},
            os::TlsContext::With::kClients)));
    }
    return {};
}

Result<void> make_secrets(const Settings& settings) {
    ClusterSecrets secrets{.secret = os::random_secret()};
    if (settings.makes_its_certificate()) {
        const bool is_given = !settings.tls_ca_key.empty();
        const os::Credentials authority =
            is_given ? TRY(read_authority(settings.tls_ca, settings.tls_ca_key))
                     : make_cluster_authority();
        secrets = {is_given ? secret_from_authority_key(authority.key) : secrets.secret,
                   authority.certificate, authority.key};
    }
    if (const std::string file = first_password_file(settings); !file.empty()) {
        if (settings.password_file.empty()) {
            TRY(replace_private(file, os::random_secret() + "\n"));
        }
        static_cast<void>(TRY(read_secret(file)));
    }
    return save_secrets(settings, secrets, kFounder);
}

Result<void> save_secrets(const Settings& settings, const ClusterSecrets& secrets, NodeId node) {
    if (settings.makes_its_certificate() && !secrets.authority.empty()) {
        TRY(FileKeyring(settings, node).begin({secrets.authority, secrets.authority_key}));
    }
    return replace_private(secret_file(settings), secrets.secret + "\n");
}

// tls.ca and tls.ca_key are used only when the node gets its first certificate. Later the cluster
// may have replaced that authority, so the files in the data directory count.
Result<OpenSecrets> open_secrets(const Settings& settings, const node::Membership& member) {
    node::Admission admission{.secrets = {.secret = TRY(read_secret(secret_file(settings)))},
                              .draw_secret = os::random_secret};
    // On a full disk the node starts without it, and says that it does not sign.
    if (const std::string key = settings.data + "/" + audit::kKeyFile; !is_there(key)) {
        static_cast<void>(replace_private(key, os::random_secret()));
    }
    if (!settings.peers_speak_tls()) {
        return OpenSecrets{admission, nullptr};
    }
    auto keyring = std::make_unique<FileKeyring>(settings, member.node);
    if (settings.makes_its_certificate()) {
        if (!keyring->has_begun()) {
            TRY(keyring->begin(TRY(first_authority(settings, member))));
        }
        // On a full disk the certificate of the last start will do. Its expiry is watched.
        static_cast<void>(keyring->reload());
        admission.secrets.authority = keyring->authority().certificate;
        admission.secrets.authority_key = keyring->authority().key;
    }
    TRY(TRY(os::TlsContext::load(*tls_with_peers(settings)))->check_speaks_for(member.node));
    admission.keyring = keyring.get();
    admission.needs_certificate =
        !settings.makes_its_certificate() || settings.client_tls_verify == "required";
    admission.verifies_clients = settings.client_tls_verify;
    return OpenSecrets{admission, std::move(keyring)};
}

Result<std::string> join_token(const Settings& settings) {
    return settings.token_file.empty() ? settings.token : read_secret(settings.token_file);
}

std::string first_password_file(const Settings& settings) {
    return !settings.password_file.empty() || !settings.is_exposed() ? settings.password_file
                                                                     : settings.data + "/password";
}

Result<std::string> read_secret(const std::string& file) {
    std::string text = TRY(read_config_file(file));
    text.erase(text.find_last_not_of("\r\n") + 1);
    if (text.empty()) {
        return fail(Errc::kInvalid, file + " is empty; it must hold a secret");
    }
    return text;
}

}  // namespace distkv::cli
