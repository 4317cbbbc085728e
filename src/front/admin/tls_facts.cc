#include "admin/tls_facts.h"

#include "admin/http_call.h"

namespace distkv::admin {

std::string TlsFacts::endpoint(const std::string& address) const {
    return with_clients && !address.empty() ? std::string(kTlsScheme) + address : address;
}

std::optional<std::int64_t> TlsFacts::seconds_left(WallTime now) const {
    return expires ? std::optional((expires() - now) / std::chrono::seconds(1)) : std::nullopt;
}

std::string TlsFacts::warning(WallTime now) const {
    constexpr std::int64_t kDay = std::int64_t{24} * 3600;
    const std::optional<std::int64_t> left = seconds_left(now);
    if (!left || *left >= 30 * kDay) {
        return "";
    }
    return fmt::format("TLS certificate of this node {}; renew it, and send the node SIGHUP",
                       *left < 0      ? "has expired"
                       : *left < kDay ? "expires within a day"
                                      : fmt::format("expires within {} days", *left / kDay + 1));
}

}  // namespace distkv::admin
