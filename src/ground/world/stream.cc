#include "world/stream.h"

namespace distkv::world {

Result<Endpoint> parse_endpoint(std::string_view text) {
    const auto bad = [text] {
        return fail(Errc::kInvalid,
                    "the address \"" + std::string(text) + "\": expected host:port or [IPv6]:port");
    };
    const auto colon = text.rfind(':');
    if (colon == std::string_view::npos) {
        return bad();
    }
    std::string_view host = text.substr(0, colon);
    const auto port = base::to_number<std::uint16_t>(text.substr(colon + 1));
    if (!port) {
        return bad();
    }
    const bool bracketed = host.starts_with('[') && host.ends_with(']') && host.size() > 2;
    if (bracketed) {
        host = host.substr(1, host.size() - 2);
    }
    if (host.empty() || host.contains('[') || (host.contains(':') && !bracketed)) {
        return bad();
    }
    return Endpoint{.host = std::string(host), .port = *port};
}

std::string to_string(const Endpoint& endpoint) {
    const bool bracket = endpoint.host.contains(':');
    return (bracket ? "[" + endpoint.host + "]" : endpoint.host) + ":" +
           std::to_string(endpoint.port);
}

}  // namespace distkv::world
