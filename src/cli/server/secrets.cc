#include "cli/server/secrets.h"

#include <filesystem>
#include <set>

#include "audit/notary.h"
#include "base/digits.h"
#include "cli/read_file.h"
#include "cli/server/founder.h"
#include "cli/server/private_file.h"
#include "wire/digest.h"
#include "world/endpoint.h"

namespace distkv::cli {

using node::ClusterSecrets;
using node::Settings;

namespace {

constexpr unsigned kAuthorityDays = 3650;
constexpr unsigned kOwnCertificateDays = 820;  // Apple's systems refuse more than 825.

struct SecretFiles {
    explicit SecretFiles(const Settings& settings) : data(settings.data) {}

    std::string data;
    std::string secret = data + "/secret";
    std::string password = data + "/password";
    std::string tls = data + "/tls";
    std::string authority = tls + "/ca.pem";
    std::string authority_key = tls + "/ca.key";
    std::string certificate = tls + "/node.pem";
};

bool is_there(const std::string& file) {
    std::error_code ignored;
    return std::filesystem::exists(file, ignored);
}

// A node must be able to start on a full disk.
Result<void> write_if_changed(const std::string& file, const std::string& text) {
    return read_config_file(file).value_or("") == text ? Result<void>()
                                                       : replace_private(file, text);
}

Result<os::Credentials> own_certificate(const Settings& settings, const os::Credentials& authority,
                                        base::NodeId node) {
    std::set<std::string> hosts{"localhost", "127.0.0.1", "::1"};
    const directory::Endpoints all = node::advertised(settings, {1, 1, 1, 1});
    for (const std::string& address : {all.peer, all.resp, all.http, all.cluster}) {
        if (const auto at = world::parse_endpoint(address)) {
            hosts.insert(at->host);
        }
    }
    return os::make_certificate(authority, {.name = "node-" + to_string(node),
                                            .days = kOwnCertificateDays,
                                            .hosts = {hosts.begin(), hosts.end()}});
}

Result<os::Credentials> authority_of_member(const Settings& settings,
                                            const node::Membership& member) {
    const SecretFiles files(settings);
    if (!settings.tls_ca_key.empty()) {
        return read_authority(settings.tls_ca, settings.tls_ca_key);
    }
    if (is_there(files.authority_key)) {
        return read_authority(files.authority, files.authority_key);
    }
    if (member.node == kFounder && member.seats.size() <= 1) {
        return make_cluster_authority();
    }
    return base::fail(Errc::kInvalid,
                      "this node needs TLS now, and its cluster has no authority; make one with "
                      "`distkv cert create`, name it in tls.ca and tls.ca_key on all nodes, and "
                      "restart them together");
}

}  // namespace

os::Credentials make_cluster_authority() {
    return os::make_authority({.name = "DistKV nodes", .days = kAuthorityDays});
}

Result<os::Credentials> read_authority(const std::string& certificate, const std::string& key) {
    auto certificate_text = TRY(read_config_file(certificate));
    auto key_text = TRY(read_config_file(key));
    return os::Credentials{.certificate = std::move(certificate_text), .key = std::move(key_text)};
}

std::string secret_from_authority_key(const std::string& key) {
    const wire::Digest digest = wire::digest_of("the secret of a DistKV cluster\n" + key);
    return base::hex(Bytes(digest.begin(), digest.end()));
}

std::optional<os::TlsOptions> tls_with_peers(const Settings& settings) {
    if (!settings.peers_speak_tls()) {
        return std::nullopt;
    }
    const SecretFiles files(settings);
    return settings.makes_its_certificate()
               ? os::TlsOptions{files.authority, files.certificate, files.certificate}
               : os::TlsOptions{settings.tls_ca, settings.tls_certificate, settings.tls_key};
}

std::optional<os::TlsOptions> tls_with_clients(const Settings& settings) {
    std::optional<os::TlsOptions> tls = tls_with_peers(settings);
    if (!tls || !settings.clients_speak_tls()) {
        return std::nullopt;
    }
    if (!settings.client_tls_certificate.empty()) {
        tls->certificate_file = settings.client_tls_certificate;
        tls->key_file = settings.client_tls_key;
    }
    if (!settings.client_tls_ca.empty()) {
        tls->ca_file = settings.client_tls_ca;
    }
    using enum os::ClientCertificates;
    const std::string& verify = settings.client_tls_verify;
    tls->client_certificates = verify == "off"        ? kOff
                               : verify == "optional" ? kOptional
                                                      : kRequired;
    return tls;
}

Result<void> check_tls_settings(const Settings& settings) {
    if (settings.makes_its_certificate()) {
        const os::Credentials authority =
            settings.tls_ca_key.empty() ? make_cluster_authority()
                                        : TRY(read_authority(settings.tls_ca, settings.tls_ca_key));
        static_cast<void>(TRY(own_certificate(settings, authority, kFounder)));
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

Result<void> save_secrets(const Settings& settings, const ClusterSecrets& secrets,
                          base::NodeId node) {
    const SecretFiles files(settings);
    if (!secrets.authority_key.empty()) {
        TRY(make_private_folder(files.tls));
        TRY(write_if_changed(files.authority, secrets.authority));
        TRY(write_if_changed(files.authority_key, secrets.authority_key));
        // On a full disk the certificate of the last start will do. Its expiry is watched.
        if (const auto renewed = renew_certificate(settings, secrets, node);
            !renewed && !is_there(files.certificate)) {
            return renewed;
        }
    }
    return write_if_changed(files.secret, secrets.secret + "\n");
}

Result<node::Admission> open_secrets(const Settings& settings, const node::Membership& member) {
    node::Admission admission{
        .secrets = {.secret = TRY(read_secret(SecretFiles(settings).secret))}};
    // On a full disk the node starts without it, and says that it does not sign.
    if (const std::string key = settings.data + "/" + audit::kKeyFile; !is_there(key)) {
        static_cast<void>(replace_private(key, os::random_secret()));
    }
    if (settings.makes_its_certificate()) {
        const os::Credentials authority = TRY(authority_of_member(settings, member));
        admission.secrets.authority = authority.certificate;
        admission.secrets.authority_key = authority.key;
        TRY(save_secrets(settings, admission.secrets, member.node));
    }
    if (const auto tls = tls_with_peers(settings)) {
        TRY(TRY(os::TlsContext::load(*tls))->check_speaks_for(member.node));
        if (settings.clients_speak_tls()) {
            admission.fingerprint = os::fingerprint_of(TRY(read_config_file(tls->ca_file)));
        }
        admission.needs_certificate =
            !settings.makes_its_certificate() || settings.client_tls_verify == "required";
        admission.verifies_clients = settings.client_tls_verify;
    }
    return admission;
}

Result<void> renew_certificate(const Settings& settings, const ClusterSecrets& secrets,
                               base::NodeId node) {
    if (!settings.makes_its_certificate()) {
        return {};
    }
    const os::Credentials made =
        TRY(own_certificate(settings, {secrets.authority, secrets.authority_key}, node));
    return replace_private(SecretFiles(settings).certificate, made.certificate + made.key);
}

Result<std::string> join_token(const Settings& settings) {
    return settings.token_file.empty() ? settings.token : read_secret(settings.token_file);
}

std::string first_password_file(const Settings& settings) {
    return !settings.password_file.empty() || !settings.is_exposed()
               ? settings.password_file
               : SecretFiles(settings).password;
}

Result<std::string> read_secret(const std::string& file) {
    std::string text = TRY(read_config_file(file));
    text.erase(text.find_last_not_of("\r\n") + 1);
    if (text.empty()) {
        return base::fail(Errc::kInvalid, file + " is empty; it must hold a secret");
    }
    return text;
}

}  // namespace distkv::cli
