// Resolves endpoints, and makes sockets that listen on them or connect to them.
#pragma once

#include "os/fd.h"
#include "world/stream.h"

namespace distkv::os {

using world::Endpoint;
using world::parse_endpoint;

// The bytes of a sockaddr.
struct SocketAddress {
    std::string bytes;
};
std::string to_string(const SocketAddress& address);  // "10.0.0.7:51234"

// A Unix socket without a file. Streams listen at "local://NAME", and accept there only processes
// of their own system user.
SocketAddress local_address(std::string_view name);
// Whether the other side of a Unix socket is a process of this one's system user.
[[nodiscard]] bool is_own_user(const Fd& connection);

[[nodiscard]] bool is_numeric(const Endpoint& endpoint);

// All addresses of an endpoint. Asks the resolver, and may block for many seconds, unless
// is_numeric().
Result<std::vector<SocketAddress>> resolve(const Endpoint& endpoint);

// Nonblocking sockets, closed on exec.
Result<Fd> listen_at(const Endpoint& endpoint);  // Resolves the name, and so may block.
Result<Fd> listen_at(const SocketAddress& address);
Result<std::uint16_t> port_of(const Fd& listener);
std::string peer_of(const Fd& connection);  // "10.0.0.7:51234", or "?" when it has broken.

struct SocketOptions {
    // After so long without an acknowledgement the connection counts as broken.
    unsigned unacknowledged_ms_max = 10'000;
    // An idle connection sends a keepalive probe after this time. With 0 the kernel decides: two
    // hours.
    int keepalive_s = 0;
    int send_buffer_bytes = 0;  // 0: the kernel decides, which is best outside of tests.
    int receive_buffer_bytes = 0;
};

// Starts connecting. The socket becomes writable, or hangs up, when the outcome is known.
Result<Fd> begin_connect(const SocketAddress& to, const SocketOptions& options);
Result<void> finish_connect(const Fd& socket);
void prepare_socket(const Fd& socket, const SocketOptions& options);

// Sends datagrams to a Unix socket, such as that of the journal or of syslog, and never waits.

// Fails if no socket is bound to `path`, or if its queue is full. Each call finds the socket
// anew, so the receiver may restart.
Result<void> send_datagram(const std::string& path, std::string_view datagram);

}  // namespace distkv::os
