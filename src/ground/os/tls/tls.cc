#include "os/tls/tls.h"

#include <algorithm>
#include <cerrno>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "os/errno_text.h"
#include "os/tls/openssl.h"

namespace distkv::os {
namespace {

using Context = std::unique_ptr<SSL_CTX, Free<SSL_CTX_free>>;
using Session = std::unique_ptr<SSL, Free<SSL_free>>;
using Names = std::unique_ptr<GENERAL_NAMES, Free<GENERAL_NAMES_free>>;

std::unexpected<base::Error> bad_file(const std::string& what, const std::string& file) {
    return base::fail(base::Errc::kInvalid, complaint("TLS " + what + " " + file));
}

constexpr std::string_view kNodeName = "node-";

// Returns those DNS names of a certificate that name nodes.
std::vector<std::string> nodes_named_in(const X509* certificate) {
    std::vector<std::string> nodes;
    const Names names(static_cast<GENERAL_NAMES*>(
        ::X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
    for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
        const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
        if (name->type != GEN_DNS) {
            continue;
        }
        const std::string text(
            reinterpret_cast<const char*>(::ASN1_STRING_get0_data(name->d.dNSName)),
            static_cast<std::size_t>(::ASN1_STRING_length(name->d.dNSName)));
        const bool is_of_node =
            text.size() > kNodeName.size() && text.starts_with(kNodeName) &&
            text.find_first_not_of("0123456789", kNodeName.size()) == std::string::npos;
        if (is_of_node) {
            nodes.push_back(text);
        }
    }
    return nodes;
}

base::Result<void> check_names(const X509* certificate, base::NodeId node, const char* whose) {
    const std::vector<std::string> nodes = nodes_named_in(certificate);
    const std::string wanted = std::string(kNodeName) + to_string(node);
    if (nodes.empty() || std::ranges::find(nodes, wanted) != nodes.end()) {
        return {};
    }
    return base::fail(base::Errc::kInvalid, std::string(whose) + " certificate is that of " +
                                                nodes.front() + ", and not of " + wanted);
}

class TlsTransport final : public Transport {
public:
    TlsTransport(Fd socket, Session session)
        : Transport(std::move(socket)), session_(std::move(session)) {}

    base::Result<Moved> read(std::span<char> into) override {
        Moved moved{};
        while (moved.bytes < into.size()) {
            const auto rest = into.subspan(moved.bytes);
            std::size_t got = 0;
            ::ERR_clear_error();
            errno = 0;
            const int status = ::SSL_read_ex(session_.get(), rest.data(), rest.size(), &got);
            moved.bytes += got;
            if (status <= 0) {
                if (const auto blocked = blocked_after(status, moved)) {
                    return *blocked;
                }
                return over(status);
            }
        }
        return moved;
    }

    base::Result<Moved> write(std::span<const base::ByteView> pieces) override {
        Moved moved{};
        for (base::ByteView piece : pieces) {
            while (!piece.empty()) {
                std::size_t put = 0;
                ::ERR_clear_error();
                errno = 0;
                const int status = ::SSL_write_ex(session_.get(), piece.data(), piece.size(), &put);
                moved.bytes += put;
                piece.remove_prefix(put);
                if (status <= 0) {
                    if (const auto blocked = blocked_after(status, moved)) {
                        return *blocked;
                    }
                    return over(status);
                }
            }
        }
        return moved;
    }

    base::Result<void> check_peer_is(base::NodeId node) override {
        const Certificate certificate(::SSL_get1_peer_certificate(session_.get()));
        CHECK(certificate != nullptr, "the handshake asks for one");
        return check_names(certificate.get(), node, "the peer's");
    }

private:
    // A read may have to wait for a write and the other way round (handshake, key update). So the
    // transport's owner tries both when the socket is ready for either.
    [[nodiscard]] std::optional<Moved> blocked_after(int status, Moved moved) const {
        const int why = ::SSL_get_error(session_.get(), status);
        if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE || moved.bytes > 0) {
            // If bytes came through before an error, the next call reports the error again.
            moved.blocked = why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE;
            return moved;
        }
        return std::nullopt;
    }

    [[nodiscard]] std::unexpected<base::Error> over(int status) const {
        const int error = errno;
        const int why = ::SSL_get_error(session_.get(), status);
        if (why == SSL_ERROR_ZERO_RETURN || (why == SSL_ERROR_SYSCALL && error == 0)) {
            return base::fail(base::Errc::kRetry, "closed by the peer");
        }
        if (why == SSL_ERROR_SYSCALL) {
            return base::fail(base::Errc::kRetry, errno_text("TLS socket", error));
        }
        return base::fail(base::Errc::kRetry, meaning(::ERR_peek_error()));
    }

    [[nodiscard]] std::string meaning(unsigned long code) const {
        const int reason = ERR_GET_REASON(code);
        if (reason >= SSL_AD_REASON_OFFSET) {
            return std::string("the peer refuses: ") +
                   ::SSL_alert_desc_string_long(reason - SSL_AD_REASON_OFFSET);
        }
        if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED) {
            return std::string("the peer's certificate is refused: ") +
                   ::X509_verify_cert_error_string(::SSL_get_verify_result(session_.get()));
        }
        return reason == SSL_R_WRONG_VERSION_NUMBER
                   ? "the peer does not use TLS; set [tls] on all nodes, or on none"
                   : complaint("TLS");
    }

    Session session_;
};

}  // namespace

namespace {

// Refuses, when the node starts, a certificate that its peers would refuse.
base::Result<void> check_valid(SSL_CTX* context, const TlsOptions& options) {
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(context, static_cast<void*>(&chain));
    const std::unique_ptr<X509_STORE_CTX, Free<X509_STORE_CTX_free>> check(::X509_STORE_CTX_new());
    CHECK(check != nullptr, "out of memory");
    CHECK(::X509_STORE_CTX_init(check.get(), ::SSL_CTX_get_cert_store(context),
                                ::SSL_CTX_get0_certificate(context), chain) == 1);
    if (::X509_verify_cert(check.get()) == 1) {
        return {};
    }
    return base::fail(base::Errc::kInvalid,
                      "TLS certificate " + options.certificate_file + " is not valid under " +
                          options.ca_file + ": " +
                          ::X509_verify_cert_error_string(::X509_STORE_CTX_get_error(check.get())));
}

base::Result<Context> context_of(const TlsOptions& options) {
    ::ERR_clear_error();
    Context context(::SSL_CTX_new(::TLS_method()));
    CHECK(context != nullptr, "out of memory");
    SSL_CTX* raw = context.get();
    CHECK(::SSL_CTX_set_min_proto_version(raw, TLS1_3_VERSION) == 1);
    // Connections live long, so resuming one is not worth the tickets. A peer that dies without
    // closing its session is ordinary. Renegotiation does not exist in 1.3.
    ::SSL_CTX_set_options(raw, SSL_OP_NO_TICKET | SSL_OP_IGNORE_UNEXPECTED_EOF);
    CHECK(::SSL_CTX_set_num_tickets(raw, 0) == 1);
    ::SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
    ::SSL_CTX_set_mode(raw, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                SSL_MODE_RELEASE_BUFFERS);
    ::SSL_CTX_set_verify(raw, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    if (::SSL_CTX_load_verify_file(raw, options.ca_file.c_str()) != 1) {
        return bad_file("authority", options.ca_file);
    }
    if (::SSL_CTX_use_certificate_chain_file(raw, options.certificate_file.c_str()) != 1) {
        return bad_file("certificate", options.certificate_file);
    }
    if (::SSL_CTX_use_PrivateKey_file(raw, options.key_file.c_str(), SSL_FILETYPE_PEM) != 1 ||
        ::SSL_CTX_check_private_key(raw) != 1) {
        return bad_file("key", options.key_file);
    }
    TRY(check_valid(raw, options));
    return context;
}

base::Result<void> check_ours(const Context& context, base::NodeId node) {
    return check_names(::SSL_CTX_get0_certificate(context.get()), node, "this node's");
}

}  // namespace

struct TlsContext::State {
    const TlsOptions options;
    Context context;     // A session keeps the context that it began with.
    std::mutex mutex{};  // Guards `context`.

    [[nodiscard]] Session session(const Fd& socket) {
        const std::lock_guard lock(mutex);
        Session session(::SSL_new(context.get()));
        CHECK(session != nullptr, "out of memory");
        CHECK(::SSL_set_fd(session.get(), socket.get()) == 1);
        return session;
    }
};

TlsContext::TlsContext(std::unique_ptr<State> state) : state_(std::move(state)) {}
TlsContext::~TlsContext() = default;

base::Result<std::unique_ptr<TlsContext>> TlsContext::load(const TlsOptions& options) {
    auto state = std::make_unique<State>(options, TRY(context_of(options)));
    return std::unique_ptr<TlsContext>(new TlsContext(std::move(state)));
}

base::Result<void> TlsContext::check_speaks_for(base::NodeId node) const {
    const std::lock_guard lock(state_->mutex);
    return check_ours(state_->context, node);
}

base::Result<void> TlsContext::reload(base::NodeId node) {
    Context next = TRY(context_of(state_->options));
    TRY(check_ours(next, node));
    const std::lock_guard lock(state_->mutex);
    state_->context = std::move(next);
    return {};
}

std::unique_ptr<Transport> TlsContext::calling(Fd socket) const {
    Session session = state_->session(socket);
    ::SSL_set_connect_state(session.get());
    return std::make_unique<TlsTransport>(std::move(socket), std::move(session));
}

std::unique_ptr<Transport> TlsContext::answering(Fd socket) const {
    Session session = state_->session(socket);
    ::SSL_set_accept_state(session.get());
    return std::make_unique<TlsTransport>(std::move(socket), std::move(session));
}

}  // namespace distkv::os
