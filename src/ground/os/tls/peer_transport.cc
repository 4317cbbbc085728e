// TLS between peers, directly on their sockets.
#include <cerrno>

#include "os/fd.h"
#include "os/tls/context.h"

namespace distkv::os {
namespace {

using Names = std::unique_ptr<GENERAL_NAMES, Free<GENERAL_NAMES_free>>;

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
    // A joining node chooses its hosts, but the signer chooses the common name. So a host that is
    // called like another node must not let it speak for that one.
    const std::string own = common_name_of(certificate);
    return std::ranges::contains(nodes, own) ? std::vector{own} : nodes;
}

class TlsTransport final : public Transport {
public:
    TlsTransport(Fd fd, TlsContext::State& state, void (*take_side)(SSL*))
        : Transport(std::move(fd)), state_(state) {
        CHECK(::SSL_set_fd(session_.get(), socket().get()) == 1);
        take_side(session_.get());
    }

    Result<Moved> read(std::span<char> into) override {
        TRY(state_.check_still(session_.get(), judged_));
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

    Result<Moved> write(std::span<const ByteView> pieces) override {
        TRY(state_.check_still(session_.get(), judged_));
        Moved moved{};
        for (ByteView piece : pieces) {
            while (!piece.empty()) {
                std::size_t put = 0;
                ::ERR_clear_error();
                errno = 0;
                const int status = ::SSL_write_ex(session_.get(), piece.data(), piece.size(), &put);
                has_verified_ = has_verified_ || put > 0;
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

    Result<void> check_peer_is(NodeId node) override {
        const Certificate certificate(::SSL_get1_peer_certificate(session_.get()));
        CHECK(certificate != nullptr, "the handshake asks for one");
        return check_node_names(certificate.get(), node, "the peer's");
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

    [[nodiscard]] std::unexpected<Error> over(int status) const {
        const int error = errno;
        const int why = ::SSL_get_error(session_.get(), status);
        if (why == SSL_ERROR_ZERO_RETURN || (why == SSL_ERROR_SYSCALL && error == 0)) {
            return fail(Errc::kRetry, "closed by the peer");
        }
        if (why == SSL_ERROR_SYSCALL) {
            return fail(Errc::kRetry, errno_text("TLS socket", error));
        }
        const int reason = ERR_GET_REASON(::ERR_peek_error());
        // In TLS 1.3 a caller ends its handshake, and writes, before it hears that it is refused.
        if (reason == SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED && has_verified_) {
            state_.is_revoked = true;
        }
        const bool is_plain = reason == SSL_R_WRONG_VERSION_NUMBER;
        const long flaw = ::SSL_get_verify_result(session_.get());
        const bool is_unknown = ::SSL_is_server(session_.get()) == 0 &&
                                (flaw == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
                                 flaw == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY);
        const std::string advice =
            is_plain     ? "; set [tls] on all nodes, or on none"
            : is_unknown ? "; if the authority was replaced while this node was away, append what "
                           "`distkv secrets authority` prints to " +
                               state_.options.ca_file + ", and restart"
                         : "";
        return fail(Errc::kRetry, why_tls_failed(session_.get(), "the peer") + advice);
    }

    TlsContext::State& state_;
    std::uint64_t judged_ = state_.version;  // Read before the session is made.
    Session session_ = state_.session();
    bool has_verified_ = false;
};

}  // namespace

Result<void> check_node_names(const X509* certificate, NodeId node, const char* whose) {
    const std::vector<std::string> nodes = nodes_named_in(certificate);
    const std::string wanted = std::string(kNodeName) + to_string(node);
    if (nodes.empty() || std::ranges::find(nodes, wanted) != nodes.end()) {
        return {};
    }
    return fail(Errc::kInvalid, std::string(whose) + " certificate is that of " + nodes.front() +
                                    ", and not of " + wanted);
}

std::unique_ptr<Transport> TlsContext::calling(Fd socket) const {
    return std::make_unique<TlsTransport>(std::move(socket), *state_, ::SSL_set_connect_state);
}

std::unique_ptr<Transport> TlsContext::answering(Fd socket) const {
    return std::make_unique<TlsTransport>(std::move(socket), *state_, ::SSL_set_accept_state);
}

}  // namespace distkv::os
