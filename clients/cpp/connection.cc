#include "connection.h"

#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <charconv>
#include <cstring>

#include <openssl/err.h>

namespace distkv::client {

namespace {

constexpr int kChunkBytes = 16 << 10;
constexpr int kDepthMax = 128;
constexpr std::size_t kReplyBytesMax = std::size_t{512} << 20;

}  // namespace

Connection::Connection(const std::string& node, const Options& options) : node_(node) {
    const std::size_t colon = node.rfind(':');
    if (colon == std::string::npos) {
        throw Error(Error::Kind::kRefused, "a node is host:port, not '" + node + "'");
    }
    const std::string host = node[0] == '[' ? node.substr(1, colon - 2) : node.substr(0, colon);
    connect(host, node.substr(colon + 1), options);
    if (!options.ca_file.empty()) {
        shake_hands(host, options);
    }
    set_timeout(options.timeout);
}

void Connection::fail(const std::string& why) const {
    ERR_clear_error();
    throw Error(Error::Kind::kUnknown, node_ + ": " + why);
}

void Connection::connect(const std::string& host, const std::string& port, const Options& options) {
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (const int code = getaddrinfo(host.c_str(), port.c_str(), &wanted, &found)) {
        fail(gai_strerror(code));
    }
    const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> all(found, freeaddrinfo);
    for (; found != nullptr; found = found->ai_next) {
        fd_ = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        socket_.reset(BIO_new_socket(fd_, BIO_CLOSE));
        set_timeout(options.connect_timeout);
        if (::connect(fd_, found->ai_addr, found->ai_addrlen) == 0) {
            const int on = 1;
            setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
            return;
        }
    }
    fail(errno == EINPROGRESS ? "timed out connecting" : std::strerror(errno));
}

void Connection::set_timeout(std::chrono::milliseconds timeout) {
    timeout_ms_ = static_cast<int>(timeout.count());
    const timeval time{timeout.count() / 1000, timeout.count() % 1000 * 1000};
    setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof time);
    setsockopt(fd_, SOL_SOCKET, SO_SNDTIMEO, &time, sizeof time);
}

void Connection::shake_hands(const std::string& host, const Options& options) {
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(
        SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    if (SSL_CTX_load_verify_locations(context.get(), options.ca_file.c_str(), nullptr) != 1) {
        ERR_clear_error();
        throw Error(Error::Kind::kRefused, options.ca_file + " holds no certificate");
    }
    tls_.reset(SSL_new(context.get()));
    SSL* const tls = tls_.get();
    SSL_set_verify(tls, SSL_VERIFY_PEER, nullptr);
    if (SSL_set1_host(tls, host.c_str()) != 1) {
        fail("no certificate can name that host");
    }
    SSL_set_bio(tls, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    for (int result = 0; (result = SSL_connect(tls)) != 1;) {
        if (SSL_get_error(tls, result) != SSL_ERROR_WANT_READ) {
            const long verdict = SSL_get_verify_result(tls);
            fail(verdict == X509_V_OK ? "the TLS handshake failed"
                                      : X509_verify_cert_error_string(verdict));
        }
        flush_tls();
        read();
    }
}

// ---- Sending

void Connection::send(const std::vector<Command>& commands) {
    std::string bytes;
    for (const Command& command : commands) {
        bytes.append("*").append(std::to_string(command.size())).append("\r\n");
        for (const std::string& word : command) {
            bytes.append("$")
                .append(std::to_string(word.size()))
                .append("\r\n")
                .append(word)
                .append("\r\n");
        }
    }
    std::size_t written = 0;
    if (!tls_) {
        write(bytes);
    } else if (SSL_write_ex(tls_.get(), bytes.data(), bytes.size(), &written) == 1) {
        flush_tls();
    } else {
        fail("TLS has failed");
    }
}

void Connection::flush_tls() {
    char chunk[kChunkBytes];
    for (int size = 0; (size = BIO_read(SSL_get_wbio(tls_.get()), chunk, kChunkBytes)) > 0;) {
        write({chunk, static_cast<std::size_t>(size)});
    }
}

// It also receives meanwhile: a node stops reading while its replies are not taken.
void Connection::write(std::string_view bytes) {
    while (!bytes.empty()) {
        const ssize_t sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
        pollfd ready{fd_, POLLIN | POLLOUT, 0};
        if (sent >= 0) {
            bytes.remove_prefix(static_cast<std::size_t>(sent));
        } else if (errno != EAGAIN) {
            fail(std::strerror(errno));
        } else if (poll(&ready, 1, timeout_ms_) == 0) {
            fail("timed out sending");
        } else if ((ready.revents & POLLIN) != 0) {
            read();
        }
    }
}

// ---- Receiving

void Connection::read() {
    char chunk[kChunkBytes];
    for (;;) {
        const ssize_t size = recv(fd_, chunk, kChunkBytes, 0);
        if (size > 0 && tls_) {
            BIO_write(SSL_get_rbio(tls_.get()), chunk, static_cast<int>(size));
            return;
        }
        if (size > 0) {
            input_.append(chunk, static_cast<std::size_t>(size));
            return;
        }
        if (size == 0 || errno != EINTR) {
            fail(size == 0         ? "the connection was closed"
                 : errno == EAGAIN ? "timed out waiting for a reply"
                                   : std::strerror(errno));
        }
    }
}

void Connection::fill() {
    input_.erase(0, taken_);
    taken_ = 0;
    if (input_.size() > kReplyBytesMax) {
        fail("a reply is too long");
    }
    if (!tls_) {
        read();
        return;
    }
    char chunk[kChunkBytes];
    int size = 0;
    while ((size = SSL_read(tls_.get(), chunk, kChunkBytes)) <= 0) {
        if (SSL_get_error(tls_.get(), size) != SSL_ERROR_WANT_READ) {
            fail("the connection was closed");
        }
        read();
    }
    input_.append(chunk, static_cast<std::size_t>(size));
}

// Also takes the end of the line.
std::string Connection::take(std::size_t bytes) {
    while (input_.size() - taken_ < bytes + 2) {
        fill();
    }
    taken_ += bytes + 2;
    return input_.substr(taken_ - bytes - 2, bytes);
}

std::string Connection::take_line() {
    while (input_.find("\r\n", taken_) == std::string::npos) {
        fill();
    }
    return take(input_.find("\r\n", taken_) - taken_);
}

std::int64_t Connection::number_in(const std::string& text) const {
    std::int64_t number = 0;
    if (std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc()) {
        fail("a reply is not RESP");
    }
    return number;
}

Reply Connection::receive(int depth) {
    using Kind = Reply::Kind;
    std::string rest = take_line();
    const char type = depth < kDepthMax ? rest[0] : '\0';
    rest.erase(0, 1);
    switch (type) {
        case '_':
            return {};
        case '+':
        case ',':
        case '(':
        case '-':
            return {type == '-' ? Kind::kError : Kind::kText, std::move(rest), 0, {}};
        case ':':
        case '#':
            return {Kind::kInteger, {}, type == '#' ? rest == "t" : number_in(rest), {}};
        case '$':
        case '=':  // Its text begins with a format, such as "txt:".
            return {Kind::kText,
                    take(static_cast<std::uint32_t>(number_in(rest))).erase(0, type == '=' ? 4 : 0),
                    0,
                    {}};
        case '*':
        case '~':
        case '%':
        case '>':
            break;
        default:
            fail("a reply is not RESP");
    }
    Reply list{type == '>' ? Kind::kPush : Kind::kList, {}, 0, {}};
    for (std::int64_t left = number_in(rest); left > 0; --left) {
        list.items.push_back(receive(depth + 1));
        if (type == '%') {
            list.items.push_back(receive(depth + 1));
        }
    }
    return list;
}

}  // namespace distkv::client
