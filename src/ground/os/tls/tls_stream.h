// TLS over the streams of clients. A stream is handed out only after its handshake, so reading
// never has to write, nor writing to read.
#pragma once

#include "os/stream.h"

namespace distkv::os {

// Does the handshakes side by side, so a slow client holds up no other. A client that speaks plain
// RESP or HTTP is told so in its own protocol. `streaming.client_tls` must be set.
std::unique_ptr<world::Listener> listen_with_tls(Streaming& streaming,
                                                 std::unique_ptr<world::Listener> plain);

// Fails with kInvalid unless the server's certificate is trusted and names `host`. A node calls
// only nodes of its cluster; as with peers, it checks their authority and not their host. The
// certificate of a listener is not shown: it must not log in the clients of a proxy.
Task<Result<std::unique_ptr<world::Stream>>> call_with_tls(Streaming& streaming,
                                                           std::unique_ptr<world::Stream> plain,
                                                           std::string host);

}  // namespace distkv::os
