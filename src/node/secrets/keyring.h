// The certificates and private keys of a node with TLS. They are files that OpenSSL reads, so the
// program implements this (cli/server/keyring.h), and a test that needs no real TLS can too.
//
// The functions that return a Result may block, except describe(). They are called on the first
// reactor's thread for such work (world::off_reactor), and so one at a time.
// The others are called on that reactor.
#pragma once

#include "admin/secrets/trust.h"

namespace distkv::node {

struct CertificateRequest {
    NodeId node;
    std::string public_key;
    std::vector<std::string> hosts;
    admin::Fields fields() {
        return {{"node", node}, {"public_key", public_key}, {"hosts", hosts}};
    }
};

class Keyring {
public:
    virtual ~Keyring() = default;

    struct Certificate {
        std::string name;
        std::string key;  // A digest of its public key. Authorities are known by that, too.
        Hlc expires;
        bool is_authority = false;
    };
    [[nodiscard]] virtual Result<Certificate> describe(const std::string& text) const = 0;

    struct Facts {
        Certificate own;
        bool brings_certificate = false;  // Then the next five are empty.
        std::string authorities;          // Those that it trusts, as PEM.
        std::string issuer;               // The one of them that has signed `own`, if any.
        std::string signs_for;            // The one of them whose key it holds, if any.
        Hlc renew_at = {};                // At half of its life; 0 if it lacks a host.
        bool admits_users = false;        // See admin::SecretsReport.
        std::string fingerprint;          // For a join token.
        std::string password;             // The first one, if it is still in its file.
    };
    virtual Result<Facts> facts() = 0;
    // Grows when an operator has had the files read again.
    [[nodiscard]] virtual std::uint64_t reloads() const = 0;

    // Open connections are judged again if these, or the files, have changed since the last call.
    // See os::TlsExceptions, and os::TlsContext::take_revocation().
    virtual void set_exceptions(std::set<std::string> revoked, std::set<std::string> members) = 0;
    virtual bool take_revocation() = 0;

    // The rest is for nodes that do not bring their certificate.

    // From now on the node trusts only these, and whichever has signed its present certificate.
    virtual Result<void> trust(const std::vector<admin::Authority>& authorities) = 0;
    // A request, and the certificate that answers it, with its chain.
    virtual Result<CertificateRequest> request(bool with_new_key) = 0;
    virtual Result<void> install(const std::string& certificate) = 0;

    // Makes a successor for the first of them. Its key is durable when this returns. The node
    // holds that key once it is passed to trust(); until then each call uses the same one.
    virtual Result<admin::Authority> make_authority(
        const std::vector<admin::Authority>& former) = 0;
    // These two fail with kRetry unless the node holds the key of that authority.
    virtual Result<std::string> sign(const admin::Authority& authority,
                                     const CertificateRequest& request) = 0;
    virtual Result<std::string> authority_key(const admin::Authority& authority) = 0;
    // With an empty key, the node gives up the one that it holds.
    virtual Result<void> hold(const std::string& key) = 0;
};

}  // namespace distkv::node
