#include "os/tls/tls_stream.h"

#include <cstring>
#include <list>

#include "os/tls/context.h"
#include "world/deadline.h"
#include "world/scope.h"

namespace distkv::os {

namespace {

constexpr char kHandshakeRecord = 0x16;  // The first byte that a TLS client sends.
constexpr std::size_t kRecordBytes = std::size_t{16} << 10;
constexpr std::size_t kHandshakeBytesMax = 4 * kRecordBytes;
constexpr std::size_t kSealedAtOnceMax = 16 * kRecordBytes;
constexpr std::size_t kUnsentAlertBytesMax = 1024;
constexpr Duration kLookForRoomEvery = 5ms;

// OpenSSL reads from and writes to this, and never touches the socket.
struct Ciphertext {
    Bytes in;
    std::size_t taken = 0;  // Of `in`.
    Bytes out;

    [[nodiscard]] bool has_input() const { return taken < in.size(); }
};

int take_ciphertext(BIO* bio, char* into, std::size_t size, std::size_t* got) {
    auto& text = *static_cast<Ciphertext*>(::BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    *got = text.in.copy(into, size, text.taken);
    text.taken += *got;
    if (*got == 0) {
        BIO_set_retry_read(bio);
    }
    return *got > 0 ? 1 : 0;
}

int put_ciphertext(BIO* bio, const char* bytes, std::size_t size, std::size_t* put) {
    static_cast<Ciphertext*>(::BIO_get_data(bio))->out.append(bytes, size);
    *put = size;
    return 1;
}

BIO* bio_over(Ciphertext& text) {
    static const BIO_METHOD* const kMethod = [] {
        BIO_METHOD* const method = ::BIO_meth_new(BIO_TYPE_SOURCE_SINK, "ciphertext");
        CHECK(method != nullptr, "out of memory");
        ::BIO_meth_set_read_ex(method, take_ciphertext);
        ::BIO_meth_set_write_ex(method, put_ciphertext);
        ::BIO_meth_set_ctrl(method, [](BIO*, int command, long, void*) -> long {
            return command == BIO_CTRL_FLUSH ? 1 : 0;
        });
        return method;
    }();
    BIO* const bio = ::BIO_new(kMethod);
    CHECK(bio != nullptr, "out of memory");
    ::BIO_set_data(bio, &text);
    return bio;
}

class TlsStream final : public world::Stream {
public:
    TlsStream(Streaming& streaming, std::unique_ptr<world::Stream> plain)
        : streaming_(streaming), plain_(std::move(plain)) {}

    // `first` is what was read from the plain stream already.
    Task<Result<void>> shake_hands(Session session, Bytes first);
    [[nodiscard]] world::Stream& plain() { return *plain_; }

    Task<Result<Bytes>> read(std::size_t bytes_max) override;
    Task<Result<void>> write(Bytes bytes) override;
    Task<Result<void>> finish() override;
    [[nodiscard]] std::string peer() const override { return plain_->peer(); }
    // Empty once the certificate is no longer trusted. Sessions ask again for each request.
    [[nodiscard]] std::string certified_name() const override {
        check_still();
        return broken_.empty() ? user_ : "";
    }
    [[nodiscard]] std::vector<std::string> certified_keys() const override { return keys_; }

private:
    Bytes open_records(std::size_t bytes_max);
    // Only a listener judges again. Our own calls to ports for clients are short.
    void check_still() const {
        if (!is_server_) {
            return;
        }
        TlsContext::State& state = streaming_.client_tls->state();
        if (const Result<void> trusted = state.check_still(session_.get(), judged_); !trusted) {
            broken_ = trusted.error().detail;
        }
    }
    [[nodiscard]] std::string why_failed() const {
        return why_tls_failed(session_.get(),
                              ::SSL_is_server(session_.get()) == 1 ? "the client" : "the server");
    }

    Streaming& streaming_;
    std::unique_ptr<world::Stream> plain_;
    Ciphertext text_;
    Session session_;
    bool is_server_ = false;  // These three are set when the handshake ends.
    std::string user_;
    std::vector<std::string> keys_;
    mutable std::uint64_t judged_ = streaming_.client_tls->state().version;
    mutable std::string broken_;
    bool ended_ = false;
};

Task<Result<void>> TlsStream::shake_hands(Session session, Bytes first) {
    session_ = std::move(session);
    BIO* const bio = bio_over(text_);
    ::SSL_set_bio(session_.get(), bio, bio);
    text_.in = std::move(first);
    for (std::size_t received = 0; received < kHandshakeBytesMax; received += text_.in.size()) {
        ::ERR_clear_error();
        const int status = ::SSL_do_handshake(session_.get());
        if (status != 1 && ::SSL_get_error(session_.get(), status) != SSL_ERROR_WANT_READ) {
            broken_ = why_failed();
        }
        if (!text_.out.empty()) {  // A failure shows in the next read.
            static_cast<void>(co_await plain_->write(std::exchange(text_.out, {})));
        }
        if (!broken_.empty()) {
            co_return fail(Errc::kInvalid, broken_);
        }
        if (status == 1) {
            is_server_ = ::SSL_is_server(session_.get()) == 1;
            user_ = user_of(session_.get());
            const STACK_OF(X509)* const chain = ::SSL_get0_verified_chain(session_.get());
            for (int i = 0; !user_.empty() && i < sk_X509_num(chain); ++i) {
                keys_.push_back(key_of(sk_X509_value(chain, i)));
            }
            co_return Result<void>();
        }
        text_.in = CO_TRY(co_await plain_->read(kRecordBytes));
        text_.taken = 0;
        if (text_.in.empty()) {
            co_return fail(Errc::kRetry, "the connection ended during the TLS handshake");
        }
    }
    co_return fail(Errc::kInvalid, "the TLS handshake is too long");
}

// Returns what can be decrypted now. It notes an end or an error behind that for the next read.
Bytes TlsStream::open_records(std::size_t bytes_max) {
    std::vector<char>& landing = streaming_.landing;
    const std::size_t wanted = std::min(bytes_max, landing.size());
    std::size_t opened = 0;
    if (::ERR_peek_error() != 0) {  // Clearing costs more than a small record.
        ::ERR_clear_error();
    }
    while (opened < wanted && !ended_ && broken_.empty() &&
           (text_.has_input() || ::SSL_pending(session_.get()) > 0)) {
        std::size_t got = 0;
        if (::SSL_read_ex(session_.get(), &landing[opened], wanted - opened, &got) != 1) {
            const int why = ::SSL_get_error(session_.get(), 0);
            ended_ = why == SSL_ERROR_ZERO_RETURN;
            broken_ = ended_ || why == SSL_ERROR_WANT_READ ? "" : why_failed();
        }
        opened += got;
    }
    // Each request to renegotiate is refused by an alert, which waits for our next write.
    if (text_.out.size() > kUnsentAlertBytesMax) {
        broken_ = "the other side keeps asking to renegotiate TLS";
    }
    if (!text_.has_input()) {  // An idle connection keeps no buffer.
        Bytes().swap(text_.in);
        text_.taken = 0;
    }
    return {landing.data(), opened};
}

Task<Result<Bytes>> TlsStream::read(std::size_t bytes_max) {
    CHECK(bytes_max > 0);
    for (;;) {
        check_still();
        if (text_.has_input() || ::SSL_pending(session_.get()) > 0) {
            if (Bytes bytes = open_records(bytes_max); !bytes.empty()) {
                co_return bytes;
            }
        }
        if (!broken_.empty()) {
            co_return fail(Errc::kUnknown, broken_);
        }
        if (ended_) {
            co_return Bytes();
        }
        text_.in = CO_TRY(co_await plain_->read(streaming_.landing.size()));
        text_.taken = 0;
        // Most clients close without saying so in TLS. RESP and HTTP notice a cut request.
        ended_ = text_.in.empty();
    }
}

Task<Result<void>> TlsStream::write(Bytes bytes) {
    check_still();
    for (ByteView left = bytes; !left.empty();) {
        while (broken_.empty() && !left.empty() && text_.out.size() < kSealedAtOnceMax) {
            std::size_t put = 0;
            if (::SSL_write_ex(session_.get(), left.data(), left.size(), &put) != 1) {
                broken_ = why_failed();
            }
            left.remove_prefix(put);
        }
        if (!broken_.empty()) {
            co_return fail(Errc::kUnknown, broken_);
        }
        if (auto sent = co_await plain_->write(std::exchange(text_.out, {})); !sent) {
            broken_ = sent.error().detail;
            co_return sent;
        }
    }
    co_return Result<void>();
}

Task<Result<void>> TlsStream::finish() {
    if (!broken_.empty()) {
        co_return fail(Errc::kUnknown, broken_);
    }
    ::SSL_shutdown(session_.get());
    CO_TRY(co_await plain_->write(std::exchange(text_.out, {})));
    co_return co_await plain_->finish();
}

Bytes hint_for_plain_client(ByteView first) {
    if (!first.contains(" HTTP/1.")) {
        return "-ERR this port speaks TLS; use rediss://, or redis-cli --tls\r\n";
    }
    constexpr ByteView kBody = R"({"detail":"this port speaks TLS; use https://"})"
                               "\n";
    return fmt::format(
        "HTTP/1.1 400 Bad Request\r\nContent-Type: application/problem+json\r\n"
        "Content-Length: {}\r\nConnection: close\r\n\r\n{}",
        kBody.size(), kBody);
}

// Closing with unread input resets the connection, and the client would lose our last words.
Task<Result<void>> wait_until_closed(world::Stream& plain) {
    CO_TRY(co_await plain.finish());
    for (std::size_t dropped = 0; dropped < kHandshakeBytesMax;) {
        const std::size_t more = CO_TRY(co_await plain.read(kRecordBytes)).size();
        dropped += more == 0 ? kHandshakeBytesMax : more;
    }
    co_return Result<void>();
}

class TlsListener final : public world::Listener {
public:
    TlsListener(Streaming& streaming, std::unique_ptr<world::Listener> plain)
        : streaming_(streaming),
          plain_(std::move(plain)),
          changed_(streaming.world.scheduler()),
          accepting_(streaming.world.scheduler()) {
        accepting_.spawn("accept_tls", accept_all());
    }

    Task<Result<std::unique_ptr<world::Stream>>> accept() override {
        while (ready_.empty()) {
            co_await changed_.wait();
        }
        auto stream = std::move(ready_.front());
        ready_.pop_front();
        co_return stream;
    }
    [[nodiscard]] std::uint16_t port() const override { return plain_->port(); }

private:
    struct Handshake {
        Handshake(world::Scheduler& scheduler, MonoTime now) : began(now), scope(scheduler) {}
        MonoTime began;
        world::Scope scope;
    };

    Task<void> accept_all();
    bool make_room();
    Task<void> welcome(std::unique_ptr<world::Stream> plain);
    Task<Result<void>> answer(TlsStream& stream);
    void log_refusal(const world::Stream& stream, const std::string& why);

    Streaming& streaming_;
    std::unique_ptr<world::Listener> plain_;
    std::deque<Result<std::unique_ptr<world::Stream>>> ready_;
    world::Signal changed_;
    std::list<Handshake> handshakes_;  // The oldest first.
    world::Scope accepting_;
};

Task<void> TlsListener::accept_all() {
    World& world = streaming_.world;
    for (;;) {
        auto plain = co_await plain_->accept();
        if (!plain) {
            ready_.push_back(std::move(plain));
            changed_.wake_all();
            co_return;
        }
        while (!make_room()) {
            co_await world.sleep_for(kLookForRoomEvery);
        }
        handshakes_.emplace_back(world.scheduler(), world.mono_now())
            .scope.spawn("tls_handshake", welcome(*std::move(plain)));
    }
}

// The oldest handshake gives way, but not at once: in a burst of honest clients each would end the
// handshake of another.
bool TlsListener::make_room() {
    const StreamOptions& options = streaming_.options;
    handshakes_.remove_if([](const Handshake& each) { return each.scope.size() == 0; });
    if (handshakes_.size() + ready_.size() < options.handshakes_max) {
        return true;
    }
    if (handshakes_.empty() ||
        streaming_.world.mono_now() - handshakes_.front().began < options.handshake_time_min) {
        return false;
    }
    handshakes_.pop_front();
    return true;
}

Task<void> TlsListener::welcome(std::unique_ptr<world::Stream> plain) {
    World& world = streaming_.world;
    const MonoTime due = world.mono_now() + streaming_.options.handshake_time_max;
    auto stream = std::make_unique<TlsStream>(streaming_, std::move(plain));
    const Result<void> done =
        co_await world::with_deadline(world.scheduler(), due, answer(*stream));
    if (done) {
        ready_.emplace_back(std::move(stream));
        changed_.wake_all();
    } else if (done.error().code == Errc::kInvalid) {
        log_refusal(*stream, done.error().detail);
        static_cast<void>(co_await world::with_deadline(world.scheduler(), due,
                                                        wait_until_closed(stream->plain())));
    }
}

// A connection that says nothing costs no session.
Task<Result<void>> TlsListener::answer(TlsStream& stream) {
    Bytes first = CO_TRY(co_await stream.plain().read(kRecordBytes));
    if (first.empty()) {
        co_return fail(Errc::kRetry, "closed");
    }
    if (first.front() != kHandshakeRecord) {
        CO_TRY(co_await stream.plain().write(hint_for_plain_client(first)));
        co_return fail(Errc::kInvalid, "the client does not use TLS");
    }
    const TlsContext* const peers = streaming_.peer_tls;
    co_return co_await stream.shake_hands(
        streaming_.client_tls->state().session_for_client(peers ? &peers->state() : nullptr),
        std::move(first));
}

void TlsListener::log_refusal(const world::Stream& stream, const std::string& why) {
    if (const auto left_out = streaming_.lines.admit(streaming_.world.mono_now())) {
        streaming_.world.log().warn(
            "client_refused", {{"peer", stream.peer()}, {"why", why}, {"left_out", *left_out}});
    }
}

}  // namespace

std::unique_ptr<world::Listener> listen_with_tls(Streaming& streaming,
                                                 std::unique_ptr<world::Listener> plain) {
    streaming.client_tls->state().has_listener = true;
    return std::make_unique<TlsListener>(streaming, std::move(plain));
}

Task<Result<std::unique_ptr<world::Stream>>> call_with_tls(Streaming& streaming,
                                                           std::unique_ptr<world::Stream> plain,
                                                           std::string host) {
    TlsContext::State& ours =
        (streaming.peer_tls != nullptr ? streaming.peer_tls : streaming.client_tls)->state();
    Session session = ours.session();
    if (ours.has_listener) {
        ::SSL_certs_clear(session.get());
    }
    if (ours.with == TlsContext::With::kPeers || !ours.options.fingerprint.empty()) {
        SSL_set_tlsext_host_name(session.get(), kServerNameOfNodes);
    } else if (::X509_VERIFY_PARAM_set1_ip_asc(::SSL_get0_param(session.get()), host.c_str()) !=
                   1 &&
               (::SSL_set1_host(session.get(), host.c_str()) != 1 ||
                SSL_set_tlsext_host_name(session.get(), host.c_str()) != 1)) {
        co_return fail(Errc::kInvalid, complaint("TLS cannot verify the host " + host));
    }
    ::SSL_set_connect_state(session.get());
    auto stream = std::make_unique<TlsStream>(streaming, std::move(plain));
    CO_TRY(co_await stream->shake_hands(std::move(session), {}));
    co_return stream;
}

}  // namespace distkv::os
