// The files of a node's TLS. One that makes its own certificate has them in its data directory:
//
//     tls/ca.pem    the authorities that it trusts; two while one replaces the other
//     tls/node.pem  its certificate, the chain above that, and its key
//     tls/ca.key    the key of an authority; only on a signer
//     tls/next.key  the key of an authority that it has made, until the directory has that
//
// Each change replaces one file, and leaves a set with which the node can start.
#pragma once

#include <atomic>

#include "node/secrets/keyring.h"
#include "node/settings/settings.h"
#include "os/node.h"
#include "os/tls/certificates.h"

namespace distkv::cli {

os::Credentials make_cluster_authority(const std::string& key = os::make_key());

// Nullopt if those ports have no TLS.
std::optional<os::TlsOptions> tls_with_peers(const node::Settings& settings);
std::optional<os::TlsOptions> tls_with_clients(const node::Settings& settings);

// Returns what a node with these settings wants in its certificate.
os::CertificateWish wish_of_node(const node::Settings& settings, NodeId node);

// Calls `reload`, which reads certificates again, on a thread that may block, and logs the outcome.
Task<void> reload_and_log(World& world, std::function<Result<void>()> reload);

class FileKeyring final : public node::Keyring {
public:
    FileKeyring(node::Settings settings, NodeId node) : settings_(std::move(settings)), id_(node) {}

    // From now on that node reads the files whenever they change.
    void serve(os::Node& node) { node_ = &node; }

    // For a node that is no member yet. Without the authority's key it then needs install().
    Result<void> begin(const os::Credentials& authority);
    [[nodiscard]] bool has_begun() const;
    // Returns the authorities, with the key if the node holds it.
    [[nodiscard]] os::Credentials authority() const;
    // A node that holds the key signs its certificate anew. Then the files are read again.
    Result<void> reload();

    [[nodiscard]] Result<Certificate> describe(const std::string& text) const override;
    Result<Facts> facts() override;
    [[nodiscard]] std::uint64_t reloads() const override { return reloads_; }
    void set_exceptions(std::set<std::string> revoked, std::set<std::string> members,
                        std::set<std::string> authorities) override;
    bool take_revocation() override { return node_->take_revocation(); }
    Result<void> trust(const std::vector<admin::Authority>& authorities) override;
    Result<node::CertificateRequest> request(bool with_new_key) override;
    Result<void> install(const std::string& certificate) override;
    Result<admin::Authority> make_authority(const std::vector<admin::Authority>& former) override;
    Result<std::string> sign(const admin::Authority& authority,
                             const node::CertificateRequest& request) override;
    Result<std::string> authority_key(const admin::Authority& authority) override;
    Result<void> hold(const std::string& key) override;

private:
    [[nodiscard]] std::string path_of(std::string_view name) const;
    [[nodiscard]] std::string read(std::string_view name) const;  // Empty if it is not there.
    [[nodiscard]] Result<void> write(std::string_view name, const std::string& text) const;
    [[nodiscard]] std::string issuer() const;
    Result<void> sign_own();
    Result<void> put_in_force();

    const node::Settings settings_;
    const NodeId id_;
    os::Node* node_ = nullptr;
    // These two are used only on the thread that may block, and `exceptions_` only on the reactor.
    std::string requested_key_;
    bool is_in_force_ = true;  // The node has read the files since they last changed.
    os::TlsExceptions exceptions_;
    std::atomic<bool> has_news_ = false;  // Open connections were judged by older files.
    std::atomic<std::uint64_t> reloads_ = 0;
};

}  // namespace distkv::cli
