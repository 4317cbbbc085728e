// What a node knows about its own TLS settings. The encryption itself happens in world::Streams.
#pragma once

#include "time/instant.h"

namespace distkv::admin {

struct TlsFacts {
    bool with_peers = false;
    bool with_clients = false;
    bool is_insecure = false;  // The setting `insecure` is on.
    // When the first of the node's certificates expires. Null if it has none.
    std::function<WallTime()> expires = nullptr;

    // Returns the endpoint for a client port of this or another node, with "tls://" if it needs
    // TLS.
    [[nodiscard]] std::string endpoint(const std::string& address) const;

    // Negative once a certificate has expired.
    [[nodiscard]] std::optional<std::int64_t> seconds_left(WallTime now) const;
    // Empty until a month before a certificate expires.
    [[nodiscard]] std::string warning(WallTime now) const;
};

}  // namespace distkv::admin
