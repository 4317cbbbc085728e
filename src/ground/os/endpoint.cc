#include "os/endpoint.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>

namespace distkv::os {
namespace {

constexpr int kListenBacklog = 1024;

struct FreeAddresses {
    void operator()(addrinfo* found) const { ::freeaddrinfo(found); }
};
using Addresses = std::unique_ptr<addrinfo, FreeAddresses>;

Result<Addresses> look_up(const Endpoint& endpoint, int flags) {
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    wanted.ai_flags = flags | AI_NUMERICSERV;
    addrinfo* found = nullptr;
    const std::string port = std::to_string(endpoint.port);
    const char* host = endpoint.host.empty() ? nullptr : endpoint.host.c_str();
    if (const int failed = ::getaddrinfo(host, port.c_str(), &wanted, &found); failed != 0) {
        return fail(Errc::kRetry, "cannot resolve {}: {}", to_string(endpoint),
                    ::gai_strerror(failed));
    }
    return Addresses(found);
}

void set_option(const Fd& socket, int level, int name, int value) {
    // The options only tune, so a kernel that lacks one is no error.
    static_cast<void>(::setsockopt(socket.get(), level, name, &value, sizeof value));
}

const sockaddr* as_sockaddr(const SocketAddress& address) {
    return reinterpret_cast<const sockaddr*>(address.bytes.data());
}

}  // namespace

std::string to_string(const SocketAddress& address) {
    std::array<char, INET6_ADDRSTRLEN> host{};
    std::array<char, sizeof "65535"> port{};
    if (::getnameinfo(as_sockaddr(address), static_cast<socklen_t>(address.bytes.size()),
                      host.data(), host.size(), port.data(), port.size(),
                      NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
        return "?";
    }
    const std::string name = host.data();
    return (name.contains(':') ? "[" + name + "]" : name) + ":" + port.data();
}

SocketAddress local_address(std::string_view name) {
    const sa_family_t family = AF_UNIX;
    return {std::string(reinterpret_cast<const char*>(&family), sizeof family) + '\0' +
            std::string(name)};
}

bool is_own_user(const Fd& connection) {
    ucred peer{};
    socklen_t size = sizeof peer;
    return ::getsockopt(connection.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
           peer.uid == ::geteuid();
}

bool is_numeric(const Endpoint& endpoint) {
    return look_up(endpoint, AI_NUMERICHOST).has_value();
}

Result<std::vector<SocketAddress>> resolve(const Endpoint& endpoint) {
    const Addresses found = TRY(look_up(endpoint, 0));
    std::vector<SocketAddress> addresses;
    for (const addrinfo* each = found.get(); each != nullptr; each = each->ai_next) {
        addresses.push_back(
            {std::string(reinterpret_cast<const char*>(each->ai_addr), each->ai_addrlen)});
    }
    return addresses;
}

Result<Fd> listen_at(const Endpoint& endpoint) {
    const auto addresses = resolve(endpoint);
    if (!addresses) {
        return fail(Errc::kInvalid, addresses.error().detail);
    }
    return listen_at(addresses->front());
}

Result<Fd> listen_at(const SocketAddress& address) {
    const int family = as_sockaddr(address)->sa_family;
    Fd socket(::socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const auto failed = [&address] {
        return fail(Errc::kInvalid, errno_text("cannot listen at " + to_string(address), errno));
    };
    if (!socket) {
        return failed();
    }
    set_option(socket, SOL_SOCKET, SO_REUSEADDR, 1);
    const auto size = static_cast<socklen_t>(address.bytes.size());
    if (::bind(socket.get(), as_sockaddr(address), size) != 0 ||
        ::listen(socket.get(), kListenBacklog) != 0) {
        return failed();
    }
    return socket;
}

Result<std::uint16_t> port_of(const Fd& listener) {
    sockaddr_storage bound{};
    socklen_t size = sizeof bound;
    if (::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&bound), &size) != 0) {
        return fail(Errc::kInvalid, errno_text("getsockname", errno));
    }
    if (bound.ss_family == AF_UNIX) {
        return std::uint16_t{0};
    }
    if (bound.ss_family == AF_INET6) {
        return ntohs(reinterpret_cast<const sockaddr_in6*>(&bound)->sin6_port);
    }
    return ntohs(reinterpret_cast<const sockaddr_in*>(&bound)->sin_port);
}

std::string peer_of(const Fd& connection) {
    sockaddr_storage peer{};
    socklen_t size = sizeof peer;
    const bool found =
        ::getpeername(connection.get(), reinterpret_cast<sockaddr*>(&peer), &size) == 0;
    return found ? to_string(SocketAddress{{reinterpret_cast<const char*>(&peer), size}}) : "?";
}

void prepare_socket(const Fd& socket, const SocketOptions& options) {
    set_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
    set_option(socket, IPPROTO_TCP, TCP_USER_TIMEOUT,
               static_cast<int>(options.unacknowledged_ms_max));
    if (options.keepalive_s > 0) {
        set_option(socket, IPPROTO_TCP, TCP_KEEPIDLE, options.keepalive_s);
        set_option(socket, IPPROTO_TCP, TCP_KEEPINTVL, std::max(options.keepalive_s / 4, 1));
    }
    if (options.send_buffer_bytes > 0) {
        set_option(socket, SOL_SOCKET, SO_SNDBUF, options.send_buffer_bytes);
    }
    if (options.receive_buffer_bytes > 0) {
        set_option(socket, SOL_SOCKET, SO_RCVBUF, options.receive_buffer_bytes);
    }
}

Result<Fd> begin_connect(const SocketAddress& to, const SocketOptions& options) {
    const int family = as_sockaddr(to)->sa_family;
    Fd socket(::socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!socket) {
        return fail(Errc::kRetry, errno_text("socket", errno));
    }
    prepare_socket(socket, options);
    const auto size = static_cast<socklen_t>(to.bytes.size());
    if (::connect(socket.get(), as_sockaddr(to), size) != 0 && errno != EINPROGRESS) {
        return fail(Errc::kRetry, errno_text("connect", errno));
    }
    return socket;
}

Result<void> finish_connect(const Fd& socket) {
    int error = 0;
    socklen_t size = sizeof error;
    CHECK(::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size) == 0);
    if (error != 0) {
        return fail(Errc::kRetry, errno_text("connect", error));
    }
    return {};
}

Result<void> send_datagram(const std::string& path, std::string_view datagram) {
    sockaddr_un to{.sun_family = AF_UNIX, .sun_path = {}};
    if (path.copy(to.sun_path, sizeof to.sun_path) == sizeof to.sun_path) {
        return fail(Errc::kInvalid, errno_text(path, ENAMETOOLONG));
    }
    const Fd from(::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!from || ::sendto(from.get(), datagram.data(), datagram.size(), MSG_NOSIGNAL,
                          reinterpret_cast<const sockaddr*>(&to), sizeof to) < 0) {
        const int error = errno;
        return fail(Errc::kRetry, errno_text("cannot send to " + path, error));
    }
    return {};
}

}  // namespace distkv::os
