// The certificates of a node, and whom it trusts. Peers speak TLS 1.3, both sides with a
// certificate. Clients speak TLS 1.2 or 1.3 (tls_stream.h). Only this folder sees OpenSSL.
//
// One authority may sign both nodes and users (certificates.h). A certificate that is valid for a
// server is a node's, and any other is a user's. Neither is accepted as the other.
#pragma once

#include "os/peers/transport.h"
#include "time/instant.h"

namespace distkv::os {

enum class ClientCertificates : std::uint8_t { kOff, kOptional, kRequired };

// All files are PEM. Peers need all three. A listener for clients needs a certificate and a key. A
// caller needs none; without `ca_file` it trusts the system's authorities.
struct TlsOptions {
    std::string ca_file = {};           // The authorities that sign the other side.
    std::string certificate_file = {};  // Ours, then the chain above it.
    std::string key_file = {};

    ClientCertificates client_certificates = ClientCertificates::kOff;  // For a listener.
    // For a node that has no files yet: it calls only nodes of the authority with this fingerprint.
    std::string fingerprint = {};
};

// Exceptions to what the authorities say. All hold keys, as CertificateFacts::key names them.
struct TlsExceptions {
    std::set<std::string> revoked = {};  // Refused, even if a trusted authority signed them.
    std::set<std::string> members = {};  // Accepted as peers, even if none did.
    // Trusted beside those of the files, for peers that show such an authority in their chain.
    std::set<std::string> authorities = {};

    bool operator==(const TlsExceptions&) const = default;
};

class TlsContext {
public:
    enum class With : std::uint8_t { kPeers, kClients };

    // Reads the files at once, so that a wrong one fails at startup and not later.
    static Result<std::unique_ptr<TlsContext>> load(const TlsOptions& options,
                                                    With with = With::kPeers);
    ~TlsContext();
    TlsContext(const TlsContext&) = delete;
    TlsContext& operator=(const TlsContext&) = delete;

    // Checks that our certificate is valid for this node. One with DNS names like "node-7" is valid
    // for those nodes only. One without is valid for any, so a thief could pose as any.
    [[nodiscard]] Result<void> check_speaks_for(NodeId node) const;

    // Any thread. Reads the files again, for new connections; open ones go on. On an error nothing
    // changes.
    Result<void> reload(NodeId node);

    // Any thread. Each open connection is judged again before its next read or write, by these and
    // by the files as last read.
    void set_exceptions(TlsExceptions exceptions);
    // Any thread. Whether a peer that we have verified has refused our certificate as revoked,
    // since the last call.
    bool take_revocation();

    // Any thread. Returns when our certificate expires, or one of those above it.
    [[nodiscard]] WallTime expires() const;

    // Any thread. For peers.
    [[nodiscard]] std::unique_ptr<Transport> calling(Fd socket) const;
    [[nodiscard]] std::unique_ptr<Transport> answering(Fd socket) const;

    struct State;  // In context.h.
    [[nodiscard]] State& state() const { return *state_; }

private:
    explicit TlsContext(std::unique_ptr<State> state);

    std::unique_ptr<State> state_;
};

}  // namespace distkv::os
