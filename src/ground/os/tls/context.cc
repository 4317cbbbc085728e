#include "os/tls/context.h"

#include <cstring>

namespace distkv::os {
namespace {

using Loaded = TlsContext::State::Loaded;
using Verification = std::unique_ptr<X509_STORE_CTX, Free<X509_STORE_CTX_free>>;

// A chain of three certificates with RSA keys of 4096 bits has 6 KiB.
constexpr long kChainBytesMax = 16 << 10;

std::unexpected<Error> bad_file(const std::string& what, const std::string& file) {
    return fail(Errc::kInvalid, complaint("TLS " + what + " " + file));
}

template <bool WantsNode>
int verify_kind(int is_valid, X509_STORE_CTX* check) {
    if (is_valid == 1 && is_of_node(::X509_STORE_CTX_get0_cert(check)) != WantsNode) {
        ::X509_STORE_CTX_set_error(check, X509_V_ERR_INVALID_PURPOSE);
        return 0;
    }
    return is_valid;
}

// Trusts only those certificates of the other side's chain that `is_trusted` picks. Returns
// nullopt, and verifies nothing, if it picks none.
std::optional<int> verify_by_shown(X509_STORE_CTX* check, const auto& is_trusted) {
    STACK_OF(X509)* const shown = ::X509_STORE_CTX_get0_untrusted(check);
    STACK_OF(X509)* const trusted = sk_X509_new_null();
    for (int i = 0; i < sk_X509_num(shown); ++i) {
        if (is_trusted(sk_X509_value(shown, i))) {
            sk_X509_push(trusted, sk_X509_value(shown, i));
        }
    }
    std::optional<int> is_valid;
    if (sk_X509_num(trusted) > 0) {
        ::X509_STORE_CTX_set0_trusted_stack(check, trusted);
        // An authority that has replaced another is shown with that one's signature, not its own.
        ::X509_STORE_CTX_set_flags(check, X509_V_FLAG_PARTIAL_CHAIN);
        is_valid = ::X509_verify_cert(check);
        ::X509_STORE_CTX_set0_trusted_stack(check, nullptr);
    }
    sk_X509_free(trusted);
    return is_valid;
}

// A context with a fingerprint has no other authority, so the ordinary check only says why not.
int verify_by_fingerprint(X509_STORE_CTX* check, void* fingerprint) {
    const auto is_valid = verify_by_shown(check, [fingerprint](X509* one) {
        return fingerprint_of(one) == static_cast<const char*>(fingerprint);
    });
    return is_valid ? *is_valid : ::X509_verify_cert(check);
}

// Treats the caller as a peer, if it asks for that. See kServerNameOfNodes.
int heed_server_name(SSL* session, int* /*alert*/, void* /*unused*/) {
    const char* const name = ::SSL_get_servername(session, TLSEXT_NAMETYPE_host_name);
    auto* const peers = static_cast<TlsContext::State*>(SSL_get_app_data(session));
    if (peers != nullptr && name != nullptr && std::strcmp(name, kServerNameOfNodes) == 0) {
        const std::lock_guard lock(peers->mutex);
        ::SSL_set_SSL_CTX(session, peers->loaded.context.get());
        ::SSL_set_verify(session, ::SSL_get_verify_mode(session), verify_kind<true>);
    }
    return SSL_TLSEXT_ERR_OK;
}

// A member that has missed a replacement of the authority is still known by its key.
int verify_with_exceptions(X509_STORE_CTX* check, void* context) {
    auto& state = *static_cast<TlsContext::State*>(context);
    X509* const certificate = ::X509_STORE_CTX_get0_cert(check);
    const std::string key = key_of(certificate);
    const auto is_in = [&state](const std::set<std::string>& keys, const std::string& one) {
        const std::lock_guard lock(state.mutex);
        return keys.contains(one);
    };
    if (is_in(state.exceptions.revoked, key)) {
        ::X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REVOKED);
        return 0;
    }
    if (is_in(state.exceptions.members, key) && is_of_node(certificate)) {
        return 1;
    }
    // A forged certificate with an authority's key gains nothing: that key must still have signed
    // the rest of the chain. The other side's own certificate never counts as an authority.
    const auto is_valid = verify_by_shown(check, [&](X509* one) {
        return is_of_node(certificate) && key_of(one) != key &&
               is_in(state.exceptions.authorities, key_of(one));
    });
    if ((is_valid ? *is_valid : ::X509_verify_cert(check)) != 1) {
        return 0;
    }
    // A file may still name an authority that has been replaced. The error is not "revoked",
    // which tells a node that it was removed.
    const STACK_OF(X509)* const chain = ::X509_STORE_CTX_get0_chain(check);
    for (int i = 1; i < sk_X509_num(chain); ++i) {
        if (is_in(state.exceptions.revoked, key_of(sk_X509_value(chain, i)))) {
            ::X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REJECTED);
            return 0;
        }
    }
    return 1;
}

// Also refuses, when the node starts, a certificate that its peers would refuse.
Result<WallTime> check_own_chain(SSL_CTX* context, const TlsContext::State& state) {
    X509* const own = ::SSL_CTX_get0_certificate(context);
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(context, static_cast<void*>(&chain));
    const Verification check(::X509_STORE_CTX_new());
    CHECK(check != nullptr, "out of memory");
    if (state.with == TlsContext::With::kPeers) {
        CHECK(::X509_STORE_CTX_init(check.get(), ::SSL_CTX_get_cert_store(context), own, chain) ==
              1);
        CHECK(::X509_STORE_CTX_set_purpose(check.get(), X509_PURPOSE_SSL_SERVER) == 1);
        if (::X509_verify_cert(check.get()) != 1) {
            return fail(Errc::kInvalid, "TLS certificate " + state.options.certificate_file +
                                            " is not valid under " + state.options.ca_file + ": " +
                                            ::X509_verify_cert_error_string(
                                                ::X509_STORE_CTX_get_error(check.get())));
        }
        chain = ::X509_STORE_CTX_get0_chain(check.get());
    }
    WallTime expires = time_in(::X509_get0_notAfter(own));
    for (int i = 0; i < sk_X509_num(chain); ++i) {
        expires = std::min(expires, time_in(::X509_get0_notAfter(sk_X509_value(chain, i))));
    }
    return expires;
}

// A node cannot know whom its clients trust, but no client accepts these.
Result<void> check_for_clients(X509* own, const std::string& file) {
    const char* const flaw = ::X509_cmp_current_time(::X509_get0_notAfter(own)) < 0 ? "has expired"
                             : ::X509_cmp_current_time(::X509_get0_notBefore(own)) > 0
                                 ? "is not valid yet"
                             : !is_of_node(own) ? "is not valid for servers"
                                                : nullptr;
    return flaw == nullptr ? Result<void>()
                           : fail(Errc::kInvalid, "TLS certificate " + file + " " + flaw);
}

Context context_without_files(TlsContext::With with) {
    Context context(::SSL_CTX_new(::TLS_method()));
    CHECK(context != nullptr, "out of memory");
    SSL_CTX* const raw = context.get();
    CHECK(SSL_CTX_set_min_proto_version(
              raw, with == TlsContext::With::kPeers ? TLS1_3_VERSION : TLS1_2_VERSION) == 1);
    CHECK(::SSL_CTX_set_cipher_list(raw, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1);  // For TLS 1.2.
    // Connections live long, so resuming one is not worth the tickets. A peer that dies without
    // closing its session is ordinary.
    ::SSL_CTX_set_options(
        raw, SSL_OP_NO_TICKET | SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_RENEGOTIATION);
    CHECK(::SSL_CTX_set_num_tickets(raw, 0) == 1);
    SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_mode(raw, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                              SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_max_cert_list(raw, kChainBytesMax);
    SSL_CTX_set_tlsext_servername_callback(raw, heed_server_name);
    ::SSL_CTX_set_verify(raw, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, verify_kind<true>);
    ::SSL_CTX_set_default_passwd_cb(raw, no_password);
    return context;
}

Result<Loaded> read_files(TlsContext::State& state) {
    const TlsOptions& options = state.options;
    ::ERR_clear_error();
    Context context = context_without_files(state.with);
    SSL_CTX* const raw = context.get();
    ::SSL_CTX_set_cert_verify_callback(raw, verify_with_exceptions, &state);
    if (!options.fingerprint.empty()) {
        ::SSL_CTX_set_cert_verify_callback(raw, verify_by_fingerprint,
                                           const_cast<char*>(options.fingerprint.c_str()));
    } else if (options.ca_file.empty() && state.with == TlsContext::With::kClients) {
        CHECK(::SSL_CTX_set_default_verify_paths(raw) == 1);
    } else if (::SSL_CTX_load_verify_file(raw, options.ca_file.c_str()) != 1) {
        return bad_file("authority", options.ca_file);
    }
    if (options.certificate_file.empty() && state.with == TlsContext::With::kClients) {
        return Loaded{.context = std::move(context), .expires = WallTime::max()};
    }
    if (::SSL_CTX_use_certificate_chain_file(raw, options.certificate_file.c_str()) != 1) {
        return bad_file("certificate", options.certificate_file);
    }
    if (::SSL_CTX_use_PrivateKey_file(raw, options.key_file.c_str(), SSL_FILETYPE_PEM) != 1 ||
        ::SSL_CTX_check_private_key(raw) != 1) {
        return bad_file("key", options.key_file);
    }
    const WallTime expires = TRY(check_own_chain(raw, state));
    return Loaded{.context = std::move(context), .expires = expires};
}

}  // namespace

Session TlsContext::State::session() {
    const std::lock_guard lock(mutex);
    Session session(::SSL_new(loaded.context.get()));
    CHECK(session != nullptr, "out of memory");
    return session;
}

Session TlsContext::State::session_for_client(State* peers) {
    Session made = session();
    const ClientCertificates wanted = options.client_certificates;
    // The system's authorities would let half the world name a user.
    CHECK(wanted == ClientCertificates::kOff || !options.ca_file.empty());
    ::SSL_set_verify(made.get(),
                     wanted == ClientCertificates::kOff ? SSL_VERIFY_NONE
                     : wanted == ClientCertificates::kOptional
                         ? SSL_VERIFY_PEER
                         : SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                     verify_kind<false>);
    SSL_set_app_data(made.get(), peers);
    ::SSL_set_accept_state(made.get());
    return made;
}

// A caller also ends a connection on which it has shown a former certificate. It loses nothing by
// that, whereas the other side, when it ends one later, drops the frames that are on their way.
Result<void> TlsContext::State::judge_again(SSL* open, std::uint64_t& judged) {
    if (::SSL_is_init_finished(open) != 1) {
        return {};
    }
    judged = version;
    X509* const other = ::SSL_get0_peer_certificate(open);
    if (other == nullptr || (with == With::kClients && is_of_node(other))) {
        return {};
    }
    const Session fresh = session();
    if (::SSL_is_server(open) == 0 &&
        ::X509_cmp(::SSL_get_certificate(open), ::SSL_get_certificate(fresh.get())) != 0) {
        return fail(Errc::kRetry, "this node has a new certificate");
    }
    const Verification check(::X509_STORE_CTX_new());
    CHECK(::X509_STORE_CTX_init(check.get(),
                                ::SSL_CTX_get_cert_store(::SSL_get_SSL_CTX(fresh.get())), other,
                                ::SSL_get_peer_cert_chain(open)) == 1);
    ::X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
    if (verify_with_exceptions(check.get(), this) != 1) {
        return fail(Errc::kRetry,
                    std::string("the other side's certificate is no longer trusted: ") +
                        ::X509_verify_cert_error_string(::X509_STORE_CTX_get_error(check.get())));
    }
    return {};
}

std::string why_tls_failed(const SSL* session, const std::string& other) {
    const int reason = ERR_GET_REASON(::ERR_peek_error());
    std::string otherwise = complaint("TLS");
    if (reason >= SSL_AD_REASON_OFFSET) {
        const int alert = reason - SSL_AD_REASON_OFFSET;
        return other + " refuses: " +
               (alert == SSL_AD_CERTIFICATE_REQUIRED ? "it requires a client certificate"
                                                     : ::SSL_alert_desc_string_long(alert));
    }
    if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED) {
        return other + "'s certificate is refused: " +
               ::X509_verify_cert_error_string(::SSL_get_verify_result(session));
    }
    return reason == SSL_R_WRONG_VERSION_NUMBER ? other + " does not use TLS" : otherwise;
}

std::string user_of(const SSL* session) {
    X509* const certificate = ::SSL_get0_peer_certificate(session);
    return certificate == nullptr || is_of_node(certificate) ? "" : common_name_of(certificate);
}

TlsContext::TlsContext(std::unique_ptr<State> state) : state_(std::move(state)) {}
TlsContext::~TlsContext() = default;

Result<std::unique_ptr<TlsContext>> TlsContext::load(const TlsOptions& options, With with) {
    auto state = std::make_unique<State>(options, with);
    state->loaded = TRY(read_files(*state));
    return std::unique_ptr<TlsContext>(new TlsContext(std::move(state)));
}

Result<void> TlsContext::check_speaks_for(NodeId node) const {
    const std::lock_guard lock(state_->mutex);
    return check_node_names(::SSL_CTX_get0_certificate(state_->loaded.context.get()), node,
                            "this node's");
}

Result<void> TlsContext::reload(NodeId node) {
    Loaded next = TRY(read_files(*state_));
    X509* const own = ::SSL_CTX_get0_certificate(next.context.get());
    if (state_->with == With::kPeers) {
        TRY(check_node_names(own, node, "this node's"));
    } else if (own != nullptr) {
        TRY(check_for_clients(own, state_->options.certificate_file));
    }
    const std::lock_guard lock(state_->mutex);
    state_->loaded = std::move(next);
    return {};
}

void TlsContext::set_exceptions(TlsExceptions exceptions) {
    const std::lock_guard lock(state_->mutex);
    state_->exceptions = std::move(exceptions);
    ++state_->version;
}

bool TlsContext::take_revocation() {
    return state_->is_revoked.exchange(false);
}

WallTime TlsContext::expires() const {
    const std::lock_guard lock(state_->mutex);
    return state_->loaded.expires;
}

}  // namespace distkv::os
