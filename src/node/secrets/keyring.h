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
        bool brings_certificate = false;  // If true, the next five fields are empty.
        std::string authorities;          // Those that it trusts, as PEM.
        std::string issuer;               // The one of them that has signed `own`, if any.
        std::string signs_for;            // The one of them whose key it holds, if any.
        Hlc renew_at = {};  // Half-way through its validity; 0 if it lacks one of the node's hosts.
        bool admits_users = false;  // See admin::SecretsReport.
        std::string fingerprint;    // For a join token.
        std::string password;       // The cluster's first password, if its file still has it.
    };
    virtual Result<Facts> facts() = 0;
    // Counts how often an operator has made the node read the files again.
    [[nodiscard]] virtual std::uint64_t reloads() const = 0;

    // Open connections are judged again if these, or the files, have changed since the last call.
    // See os::TlsExceptions, and os::TlsContext::take_revocation().
    virtual void set_exceptions(std::set<std::string> revoked, std::set<std::string> members,
                                std::set<std::string> authorities) = 0;
    virtual bool take_revocation() = 0;

    // The remaining functions are for nodes whose certificate does not come from the operator.

    // Makes the node trust only these authorities, and the one that has signed its present
    // certificate.
    virtual Result<void> trust(const std::vector<admin::Authority>& authorities) = 0;
    // request() makes a request for a certificate, and install() takes the answer with its chain.
    virtual Result<CertificateRequest> request(bool with_new_key) = 0;
    virtual Result<void> install(const std::string& certificate) = 0;

    // Makes an authority that succeeds the first of `former`. Its key is durable when this returns.
    // The node signs with that key once the authority is passed to trust(); until then, a repeated
    // call uses the same key.
    virtual Result<admin::Authority> make_authority(
        const std::vector<admin::Authority>& former) = 0;
    // These two fail with kRetry unless the node holds the key of that authority.
    virtual Result<std::string> sign(const admin::Authority& authority,
                                     const CertificateRequest& request) = 0;
    virtual Result<std::string> authority_key(const admin::Authority& authority) = 0;
    // Stores the key of the authority. If `key` is empty, the node deletes the one that it holds.
    virtual Result<void> hold(const std::string& key) = 0;
};

}  // namespace distkv::node
