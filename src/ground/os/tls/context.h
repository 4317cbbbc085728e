// What a TlsContext holds. Only the TLS files include this.
#pragma once

#include <atomic>
#include <mutex>

#include "os/tls/openssl.h"
#include "os/tls/tls.h"

namespace distkv::os {

using Context = std::unique_ptr<SSL_CTX, Free<SSL_CTX_free>>;
using Session = std::unique_ptr<SSL, Free<SSL_free>>;

// A node that calls a port for clients asks for this server name. It is then shown the certificate
// for peers, because it may be unable to verify the one that clients see.
inline constexpr const char* kServerNameOfNodes = "node.distkv.invalid";

struct TlsContext::State {
    struct Loaded {
        Context context;  // A session keeps the context that it began with.
        WallTime expires;
    };

    const TlsOptions options;
    const With with;
    Loaded loaded{};
    TlsExceptions exceptions{};
    std::mutex mutex{};                      // Guards those two.
    std::atomic<std::uint64_t> version = 0;  // Of `exceptions`.
    std::atomic<bool> is_revoked = false;
    std::atomic<bool> has_listener = false;

    // Fails if an open session would be refused now. `judged` is the version that it has passed.
    Result<void> check_still(SSL* open, std::uint64_t& judged) {
        return version.load(std::memory_order_relaxed) == judged ? Result<void>()
                                                                 : judge_again(open, judged);
    }
    Result<void> judge_again(SSL* open, std::uint64_t& judged);

    // A session that trusts and shows what the files say. It accepts only a node on the other side.
    [[nodiscard]] Session session();
    // A session that answers a client, or a node of `peers`. That may be null.
    [[nodiscard]] Session session_for_client(State* peers);
};

// Explains why a call on the session has just failed, and empties OpenSSL's queue of errors.
// `other` is the subject of the sentence: "the peer".
std::string why_tls_failed(const SSL* session, const std::string& other);

// Checks that a certificate names this node, or no node. `whose` begins the error.
Result<void> check_node_names(const X509* certificate, NodeId node, const char* whose);

// Returns the user that the other side's certificate names; empty if it has none, or a node's.
std::string user_of(const SSL* session);

}  // namespace distkv::os
