// A network address to listen on or connect to, in the form that people write.
#pragma once

#include "base/prelude.h"

namespace distkv::world {

struct Endpoint {
    std::string host;  // A name, or an IPv4 or IPv6 number.
    std::uint16_t port = 0;

    bool operator==(const Endpoint&) const = default;
};

// "host:port", "1.2.3.4:7000", "[::1]:7000".
Result<Endpoint> parse_endpoint(std::string_view text);
std::string to_string(const Endpoint& endpoint);

}  // namespace distkv::world
