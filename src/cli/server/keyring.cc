#include "cli/server/keyring.h"

#include <filesystem>

#include "cli/arguments.h"
#include "cli/server/private_file.h"
#include "cli/server/secrets.h"
#include "world/off_reactor.h"
#include "world/stream.h"

namespace distkv::cli {

using node::Settings;

namespace {

constexpr unsigned kAuthorityDays = 3650;
constexpr unsigned kOwnCertificateDays = 820;  // Apple's systems refuse more than 825.
// A node sends at most this many certificates that link its authority to earlier ones. So a client
// with an old ca.pem can still verify it after four replacements of the authority.
constexpr std::size_t kChainMax = 5;

constexpr std::string_view kTrustedFile = "ca.pem";
constexpr std::string_view kOwnFile = "node.pem";
constexpr std::string_view kHeldKeyFile = "ca.key";
constexpr std::string_view kNextKeyFile = "next.key";

// All authorities of a cluster have the same name. A certificate by which one vouches for the next
// then counts as a change of keys ("self-issued" in RFC 5280), which is allowed even under an
// authority that limits the length of chains.
os::CertificateWish wish_of_authority() {
    return {.name = "DistKV nodes", .days = kAuthorityDays, .is_for_authority = true};
}

std::string key_id_of(const std::string& certificate) {
    return os::describe_certificate(certificate).value_or(os::CertificateFacts()).key;
}

// Returns the first certificate of the text that fits; empty if none does.
std::string find_certificate(const std::string& text, auto fits) {
    const std::vector<std::string> all = os::certificates_in(text);
    const auto found = std::ranges::find_if(all, fits);
    return found == all.end() ? "" : *found;
}

std::string concatenated(auto texts) {
    return {std::from_range, std::views::join(std::move(texts))};
}

// The key is the last part of node.pem.
std::string key_in(const std::string& own) {
    return own.substr(std::min(own.rfind("-----BEGIN"), own.size()));
}

}  // namespace

os::Credentials make_cluster_authority(const std::string& key) {
    return os::make_authority(wish_of_authority(), key);
}

std::optional<os::TlsOptions> tls_with_peers(const Settings& settings) {
    if (!settings.peers_speak_tls()) {
        return std::nullopt;
    }
    const std::filesystem::path own = std::filesystem::path(settings.data) / "tls";
    return settings.makes_its_certificate()
               ? os::TlsOptions{own / kTrustedFile, own / kOwnFile, own / kOwnFile}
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

os::CertificateWish wish_of_node(const Settings& settings, NodeId node) {
    std::set<std::string> hosts{"localhost", "127.0.0.1", "::1"};
    const directory::Endpoints all = node::advertised(settings, {1, 1, 1, 1});
    for (const std::string& address : {all.peer, all.resp, all.http, all.cluster}) {
        if (const auto at = world::parse_endpoint(address)) {
            hosts.insert(at->host);
        }
    }
    return {"node-" + to_string(node), kOwnCertificateDays, {hosts.begin(), hosts.end()}};
}

Task<void> reload_and_log(World& world, std::function<Result<void>()> reload) {
    const Result<void> reloaded = co_await world::off_reactor(world, std::move(reload));
    if (reloaded) {
        world.log().info("certificates_reloaded", {});
    } else {
        world.log().error("certificates_not_reloaded", {{"why", reloaded.error().detail}});
    }
}

std::string FileKeyring::path_of(std::string_view name) const {
    return std::filesystem::path(settings_.data) / "tls" / name;
}

std::string FileKeyring::read(std::string_view name) const {
    return read_config_file(path_of(name)).value_or("");
}

// An empty text removes the file.
Result<void> FileKeyring::write(std::string_view name, const std::string& text) const {
    std::error_code error;
    if (text.empty()) {
        std::filesystem::remove(path_of(name), error);
    } else if (read(name) != text) {
        return replace_private(path_of(name), text);
    }
    return error ? fail(Errc::kInvalid, path_of(name) + ": " + error.message()) : Result<void>();
}

std::string FileKeyring::issuer() const {
    return find_certificate(read(kTrustedFile), std::bind_back(os::has_signed, read(kOwnFile)));
}

Result<void> FileKeyring::begin(const os::Credentials& authority) {
    TRY(make_private_folder(path_of("")));
    TRY(write(kOwnFile, ""));
    TRY(write(kTrustedFile, authority.certificate));
    TRY(write(kHeldKeyFile, authority.key));
    return sign_own();
}

bool FileKeyring::has_begun() const {
    return !read(kOwnFile).empty() || !read(kHeldKeyFile).empty();
}

os::Credentials FileKeyring::authority() const {
    return {read(kTrustedFile), read(kHeldKeyFile)};
}

// Renews the node's certificate, if the node holds the key of the authority that has issued it. The
// node keeps its own key, because the other nodes know it by that.
Result<void> FileKeyring::sign_own() {
    const std::string own = read(kOwnFile);
    const os::Credentials held{own.empty() ? read(kTrustedFile) : issuer(), read(kHeldKeyFile)};
    if (!os::belong_together(held)) {
        return {};
    }
    const std::string key = own.empty() ? os::make_key() : key_in(own);
    const std::string made =
        TRY(os::certify(held, wish_of_node(settings_, id_), os::public_part_of(key)));
    return write(kOwnFile,
                 made + concatenated(os::certificates_in(own) | std::views::drop(1)) + key);
}

Result<void> FileKeyring::reload() {
    Result<void> renewed = settings_.makes_its_certificate() ? sign_own() : Result<void>();
    if (node_ != nullptr) {
        TRY(node_->reload_certificates());
    }
    ++reloads_;
    return renewed;
}

Result<void> FileKeyring::put_in_force() {
    if (!is_in_force_ && node_ != nullptr) {
        TRY(node_->reload_certificates());
        has_news_ = true;
    }
    is_in_force_ = true;
    return {};
}

void FileKeyring::set_exceptions(std::set<std::string> revoked, std::set<std::string> members,
                                 std::set<std::string> authorities) {
    os::TlsExceptions next{std::move(revoked), std::move(members), std::move(authorities)};
    if (has_news_.exchange(false) || next != exceptions_) {
        exceptions_ = std::move(next);
        node_->set_tls_exceptions(exceptions_);
    }
}

Result<node::Keyring::Certificate> FileKeyring::describe(const std::string& text) const {
    const os::CertificateFacts it = TRY(os::describe_certificate(text));
    return Certificate{it.name, it.key, Hlc::at(it.expires), it.is_authority};
}

Result<node::Keyring::Facts> FileKeyring::facts() {
    const os::TlsOptions files = *tls_with_peers(settings_);
    const std::string own = TRY(read_config_file(files.certificate_file));
    const std::string trusted = TRY(read_config_file(files.ca_file));
    Facts facts{.own = TRY(describe(own)),
                .brings_certificate = !settings_.makes_its_certificate(),
                .fingerprint = os::fingerprint_of(trusted),
                .password = read_secret(first_password_file(settings_)).value_or("")};
    if (facts.brings_certificate) {
        return facts;
    }
    const std::vector<std::string> shown = os::certificates_in(own);
    facts.fingerprint = os::fingerprint_of(shown.size() > 1 ? shown[1] : issuer());
    facts.authorities = trusted;
    facts.issuer = key_id_of(issuer());
    facts.signs_for = key_id_of(find_certificate(trusted, [&](const std::string& each) {
        return os::belong_together({each, read(kHeldKeyFile)});
    }));
    const auto is_named = std::bind_front(os::names_host, own);
    const os::CertificateFacts life = TRY(os::describe_certificate(own));
    facts.renew_at = std::ranges::all_of(wish_of_node(settings_, id_).hosts, is_named)
                         ? Hlc::at(life.begins + ((life.expires - life.begins) / 2))
                         : Hlc{};
    facts.admits_users =
        settings_.client_tls_verify != "off" &&
        !find_certificate(
             read_config_file(tls_with_clients(settings_).value_or(files).ca_file).value_or(""),
             [&trusted](const std::string& each) { return trusted.contains(each); })
             .empty();
    return facts;
}

// A node cannot start unless it trusts its own certificate. So ca.pem keeps the issuer of that
// certificate until the node has a new one, even if the directory has dropped that issuer. This
// admits no user or peer, since the directory has also revoked it.
Result<void> FileKeyring::trust(const std::vector<admin::Authority>& authorities) {
    std::string all =
        concatenated(authorities | std::views::transform(&admin::Authority::certificate));
    if (find_certificate(all, std::bind_back(os::has_signed, read(kOwnFile))).empty()) {
        all += issuer();
    }
    is_in_force_ = is_in_force_ && all == read(kTrustedFile);
    TRY(write(kTrustedFile, all));
    if (const std::string next = read(kNextKeyFile); os::belong_together({all, next})) {
        TRY(hold(next));
    }
    return put_in_force();
}

Result<node::CertificateRequest> FileKeyring::request(bool with_new_key) {
    requested_key_ = with_new_key ? os::make_key() : key_in(read(kOwnFile));
    return node::CertificateRequest{id_, os::public_part_of(requested_key_),
                                    wish_of_node(settings_, id_).hosts};
}

Result<void> FileKeyring::install(const std::string& certificate) {
    if (!os::belong_together({certificate, requested_key_}) ||
        find_certificate(read(kTrustedFile), std::bind_back(os::has_signed, certificate)).empty()) {
        return fail(Errc::kRetry, "a signer has answered with a certificate that is not ours");
    }
    TRY(write(kOwnFile, certificate + requested_key_));
    is_in_force_ = false;
    return put_in_force();
}

Result<admin::Authority> FileKeyring::make_authority(const std::vector<admin::Authority>& former) {
    const std::string key = read(kNextKeyFile).empty() ? os::make_key() : read(kNextKeyFile);
    TRY(write(kNextKeyFile, key));
    admin::Authority made{.certificate = make_cluster_authority(key).certificate};
    made.key = key_id_of(made.certificate);
    for (const admin::Authority& old : former) {
        const os::Credentials held{old.certificate, read(kHeldKeyFile)};
        if (os::belong_together(held)) {
            const std::string chain =
                TRY(os::certify(held, wish_of_authority(), os::public_part_of(key))) +
                (old.chain.empty() ? old.certificate : old.chain);
            made.chain = concatenated(os::certificates_in(chain) | std::views::take(kChainMax));
            // The authorities of release 1.0 may not sign other authorities. Not all clients make
            // the exception for self-issued certificates (see wish_of_authority()), so such a chain
            // is not relied on.
            made.is_vouched_for =
                TRY(os::describe_certificate(old.certificate)).may_sign_authorities &&
                (&old == &former.back() || old.is_vouched_for);
        }
    }
    return made;
}

Result<std::string> FileKeyring::authority_key(const admin::Authority& authority) {
    const os::Credentials held{authority.certificate, read(kHeldKeyFile)};
    if (!os::belong_together(held)) {
        return fail(Errc::kRetry, "this node does not hold the key of that authority");
    }
    return held.key;
}

Result<std::string> FileKeyring::sign(const admin::Authority& authority,
                                      const node::CertificateRequest& request) {
    const std::string key = TRY(authority_key(authority));
    const os::Credentials held{authority.certificate, key};
    os::CertificateWish wish = wish_of_node(settings_, request.node);
    wish.hosts = request.hosts;
    return TRY(os::certify(held, wish, request.public_key)) + authority.chain;
}

Result<void> FileKeyring::hold(const std::string& key) {
    TRY(write(kHeldKeyFile, key));
    return write(kNextKeyFile, "");
}

}  // namespace distkv::cli
