// A blocking connection that speaks RESP3, with or without TLS. After an Error it is useless.
#pragma once

#include <openssl/ssl.h>

#include "distkv/client.h"

namespace distkv::client {

class Connection {
public:
    Connection(const std::string& node, const Options& options);

    void send(const std::vector<Command>& commands);
    Reply receive(int depth = 0);  // A reply or a push.

private:
    void connect(const std::string& host, const std::string& port, const Options& options);
    void shake_hands(const std::string& host, const Options& options);
    void set_timeout(std::chrono::milliseconds timeout);
    void write(std::string_view bytes);
    void flush_tls();
    void read();  // From the socket, for TLS or else into `input_`.
    void fill();
    std::string take_line();
    std::string take(std::size_t bytes);
    [[nodiscard]] std::int64_t number_in(const std::string& text) const;
    [[noreturn]] void fail(const std::string& why) const;

    std::string node_;
    int fd_ = -1;
    int timeout_ms_ = 0;
    std::unique_ptr<BIO, decltype(&BIO_free)> socket_{nullptr, BIO_free};  // Owns `fd_`.
    // It works on buffers. On the socket it would raise SIGPIPE in the application.
    std::unique_ptr<SSL, decltype(&SSL_free)> tls_{nullptr, SSL_free};
    std::string input_;
    std::size_t taken_ = 0;  // Invariant: taken_ <= input_.size().
};

}  // namespace distkv::client
