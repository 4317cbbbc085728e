// A stream of bytes to and from one peer over a nonblocking socket, plain or under TLS. A TLS
// handshake happens inside the first reads and writes, which are "blocked" until it is done.
#pragma once

#include "os/fd.h"

namespace distkv::os {

inline constexpr std::size_t kPiecesMax = 64;

class Transport {
public:
    struct Moved {
        std::size_t bytes;
        bool blocked;  // The kernel has no more, for now: wait until the socket is ready.
    };

    explicit Transport(Fd socket) : socket_(std::move(socket)) {}
    virtual ~Transport() = default;
    Transport(const Transport&) = delete;
    Transport& operator=(const Transport&) = delete;

    // Fails with kRetry and the reason when the connection has ended, even normally.
    virtual Result<Moved> read(std::span<char> into) = 0;
    // At most kPiecesMax pieces.
    virtual Result<Moved> write(std::span<const ByteView> pieces) = 0;

    // Checks that the peer has proved to be this node, if the transport can tell.
    virtual Result<void> check_peer_is(NodeId node) = 0;

    [[nodiscard]] const Fd& socket() const { return socket_; }

private:
    Fd socket_;
};

std::unique_ptr<Transport> plain_transport(Fd socket);

}  // namespace distkv::os
